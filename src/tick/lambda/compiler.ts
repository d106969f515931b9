/**
 * Compiles an expression to JavaScript for given reference types.
 *
 * Because the types are known, each operator becomes one native operator or call, type errors are
 * preallocated, and a field is read as `v[slot]`. Slots, tag indexes and constants are parameters
 * of the generated code, so lambdas that differ only in a threshold or field order share it.
 * Expensive sub-expressions that depend only on tags are memoized per series.
 */

import { errorMessage } from "#lib/errors.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { add, mul, neg, sub, toFloat } from "#lib/int64.ts";
import { work } from "#lib/work-meter.ts";
import { builtins } from "../functions/builtins.ts";
import { SHARED_TEXT_MAX, SHARED_TEXTS_MAX } from "../limits.ts";
import type { Binary, Call, Expression, LambdaExpression, Unary } from "../syntax/ast.ts";
import type { Run, RunAll } from "./binding.ts";
import { concat, divide, remainder, scale, shrink } from "./operations.ts";
import { binaryType, familyOf } from "./operators.ts";
import { argumentProblem, callProblem } from "./problems.ts";
import { compileRegex } from "./regex.ts";
import { checkedUint, TIME_NAME } from "./scope.ts";
import type { SeriesMemos } from "./series-memos.ts";
import { Typing } from "./typing.ts";
import type { LambdaValue } from "./value.ts";
import { LambdaError, type LambdaType } from "./value.ts";

/** Where a reference comes from, and its type. The generated code depends on both. */
export type Source =
  | { readonly from: "field"; readonly type: LambdaType; readonly unsigned: boolean }
  | { readonly from: "tag" }
  | { readonly from: "extra"; readonly type: LambdaType }
  | { readonly from: "nowhere" };

export interface CompileInput {
  readonly expression: Expression;
  readonly references: readonly string[];
  /** Parallel to `references`. */
  readonly sources: readonly Source[];
  /** Index of each nested lambda in `LambdaState.nested`. */
  readonly nested: ReadonlyMap<Expression, number>;
  /** Stores the memoized results of tag-only sub-expressions. */
  readonly memos: SeriesMemos;
}

/** Binds generated code to slots, tag indexes and extra indexes, all parallel to `references`. */
type Bind<Code> = (
  slots: readonly number[],
  tags: readonly number[],
  extras: readonly number[],
) => Code;

interface Binds {
  readonly bind: Bind<Run>;
  /** Binds the variant that tests many points in one loop. */
  readonly bindAll: Bind<RunAll>;
}

export interface Compiled extends Binds {
  readonly resultType: LambdaType;
}

/**
 * Returns `undefined` if the code is too deeply nested for the JavaScript parser. The caller then
 * interprets the expression.
 */
export function compile(input: CompileInput): Compiled | undefined {
  const typing = typingOf(input);
  let resultType: LambdaType;
  try {
    resultType = typing.checkRoot(input.expression);
  } catch (error) {
    if (!(error instanceof LambdaError)) throw error;
    const run = (): never => {
      throw error;
    };
    return { bind: () => run, bindAll: () => run, resultType: "missing" };
  }
  try {
    const generator = new Generator(input, typing);
    return { ...generator.build(), resultType };
  } catch (error) {
    if (error instanceof RangeError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

function typingOf(input: CompileInput): Typing {
  const types = new Map<string, LambdaType>([[TIME_NAME, "time"]]);
  input.references.forEach((name, i) => {
    if (name !== TIME_NAME) types.set(name, typeOfSource(input.sources[i]));
  });
  const scope = { typeOf: (name: string): LambdaType => types.get(name) ?? "missing" };
  return new Typing(scope, builtins, input.references);
}

function typeOfSource(source: Source | undefined): LambdaType {
  switch (source?.from) {
    case "field":
    case "extra":
      return source.type;
    case "tag":
      return "string";
    default:
      return "missing";
  }
}

/** Runtime helpers that generated code can call. */
const TOOLS = {
  add,
  sub,
  mul,
  neg,
  divide,
  remainder,
  scale,
  shrink,
  toFloat,
  compareBytes,
  checkedUint,
  concat,
  raise(error: LambdaError): never {
    throw error;
  },
  argument(index: number, run: () => LambdaValue): LambdaValue {
    try {
      return run();
    } catch (error) {
      work.throwIfExhausted();
      throw new LambdaError(argumentProblem(index, errorMessage(error)));
    }
  },
  callError(name: string, error: unknown): LambdaError {
    work.throwIfExhausted();
    return new LambdaError(callProblem(name, errorMessage(error)));
  },
};

/** Generated code for an expression, with its type and properties. */
interface Code {
  readonly text: string;
  readonly type: LambdaType;
  /** True if the code may throw. */
  readonly fails: boolean;
  /** True if it depends only on tags and constants. */
  readonly ofTags: boolean;
  /** True if it references a tag. */
  readonly usesTag: boolean;
  /** True if it is worth memoizing, because it matches a regex or calls a function. */
  readonly costly: boolean;
  /** Set if the expression is a literal. */
  readonly constant: number | bigint | string | undefined;
}

/** Instantiates generated code with the constants of one lambda. */
type Maker = (constants: readonly unknown[], memos: SeriesMemos) => Binds;

let makers = new Map<string, Maker>();

function makerOf(text: string): Maker {
  const known = makers.get(text);
  if (known !== undefined) return known;
  const make = new Function("tools", text)(TOOLS) as Maker;
  if (text.length > SHARED_TEXT_MAX) return make;
  if (makers.size >= SHARED_TEXTS_MAX) makers = new Map();
  makers.set(text, make);
  return make;
}

class Generator {
  readonly #input: CompileInput;
  readonly #typing: Typing;
  readonly #constants: unknown[] = [];
  readonly #functions: string[] = [];
  #usesMemo = false;
  #context = "state.context";

  constructor(input: CompileInput, typing: Typing) {
    this.#input = input;
    this.#typing = typing;
  }

  build(): Binds {
    const { expression } = this.#input;
    const body = this.#remembered(this.#code(expression), expression).text;
    const names = Object.keys(TOOLS);
    const constants = this.#constants.map((_, i) => `c${i}`);
    const indexes = this.#input.references.map((_, i) => i);
    const memo = this.#usesMemo ? "let memo;" : "";
    const bound = [
      "(slots, tags, extras) {",
      ...indexes.map((i) => `const s${i} = slots[${i}], t${i} = tags[${i}], x${i} = extras[${i}];`),
    ].join("\n");
    const text = [
      `"use strict"; const { ${names.join(", ")} } = tools;`,
      "return function (constants, memos) {",
      ...constants.map((name, i) => `const ${name} = constants[${i}];`),
      ...this.#functions,
      this.#usesMemo ? MEMO_OF : "",
      `return { bind: function ${bound}`,
      "return function (point, state, extra) {",
      `const v = point.values; ${memo}`,
      `return ${body}; }; },`,
      `bindAll: function ${bound}`,
      ALL_POINTS,
      `const v = point.values; ${memo}`,
      `results[runIndex] = ${body} === true ? 1 : 2; } return i; }; } }; };`,
    ].join("\n");
    return makerOf(text)(this.#constants, this.#input.memos);
  }

  #constant(value: unknown): string {
    const known = this.#constants.indexOf(value);
    return `c${known >= 0 ? known : this.#constants.push(value) - 1}`;
  }

  /**
   * Emits a literal. Equal literals are not merged, so the generated code does not depend on their
   * values.
   */
  #literal(value: number | bigint | string, type: LambdaType): Code {
    const at = this.#constants.push(value) - 1;
    return { ...literal(`c${at}`, type), constant: value };
  }

  /** Generates code for an expression that has passed type checking. */
  #code(node: Expression): Code {
    switch (node.kind) {
      case "bool":
        return literal(String(node.value), "boolean");
      case "int":
      case "duration":
      case "float":
      case "string":
        return this.#literal(node.value, node.kind);
      case "regex":
        return literal(this.#constant(compileRegex(node.value)), "regex");
      case "reference":
        return this.#reference(node.name);
      case "lambda":
        return this.#nested(node);
      case "unary":
        return this.#unary(node);
      case "binary":
        return this.#binary(node);
      case "call":
        return this.#call(node);
      default:
        return this.#failure(new LambdaError(`unsupported ${node.kind} in expression`));
    }
  }

  #failure(error: LambdaError): Code {
    const text = `raise(${this.#constant(error)})`;
    return { ...literal(text, "boolean"), fails: true };
  }

  /** Runs a type check at compile time. If it fails, generates code that throws the error. */
  #checked(check: () => void, generate: () => Code): Code {
    try {
      check();
    } catch (error) {
      if (error instanceof LambdaError) return this.#failure(error);
      throw error;
    }
    return generate();
  }

  #reference(name: string): Code {
    if (name === TIME_NAME) {
      const text = "({ ms: point.timeMs, ns: point.timeNs })";
      return { ...literal(text, "time"), ofTags: false };
    }
    const i = this.#input.references.indexOf(name);
    const source = this.#input.sources[i] ?? { from: "nowhere" };
    switch (source.from) {
      case "tag":
        return { ...literal(`point.series.tagValues[t${i}]`, "string"), usesTag: true };
      case "field": {
        const text = source.unsigned ? `checkedUint(v[s${i}])` : `v[s${i}]`;
        return { ...literal(text, source.type), ofTags: false, fails: source.unsigned };
      }
      case "extra":
        return { ...literal(`extra.values[x${i}]`, source.type), ofTags: false };
      default:
        return { ...literal("null", "missing"), ofTags: false };
    }
  }

  #nested(node: LambdaExpression): Code {
    const outer = this.#context;
    const index = this.#input.nested.get(node);
    if (index !== undefined) this.#context = `state.nested[${index}]`;
    const code = this.#code(node.body);
    this.#context = outer;
    return code;
  }

  #unary(node: Unary): Code {
    if (node.operator === "!") {
      return this.#checked(
        () => this.#typing.checkNegated(node),
        () => {
          const operand = this.#code(node.operand);
          return { ...operand, text: `!(${operand.text})`, type: "boolean", constant: undefined };
        },
      );
    }
    const operand = this.#code(node.operand);
    if (operand.type === "boolean") {
      return { ...operand, text: `!(${operand.text})`, constant: undefined };
    }
    const text = operand.type === "float" ? `(-(${operand.text}))` : `neg(${operand.text})`;
    return { ...operand, text, constant: undefined };
  }

  #binary(node: Binary): Code {
    const { operator } = node;
    if (operator === "AND" || operator === "OR") return this.#logical(node, operator);
    if (familyOf(operator) === "math") return this.#math(node);
    return this.#checked(
      () => this.#typing.checkOperands(node),
      () => this.#comparison(node),
    );
  }

  #logical(node: Binary, operator: "AND" | "OR"): Code {
    return this.#checked(
      () => this.#typing.checkLeft(node),
      () => {
        const left = this.#code(node.left);
        const right = this.#checked(
          () => this.#typing.checkRight(node),
          () => this.#code(node.right),
        );
        const [l, r] = this.#settled(node, left, right);
        const symbol = operator === "AND" ? "&&" : "||";
        return combined(left, right, `(${l.text} ${symbol} ${r.text})`, "boolean");
      },
    );
  }

  #math(node: Binary): Code {
    const [left, right] = this.#settled(node, this.#code(node.left), this.#code(node.right));
    const { operator } = node;
    const type = binaryType(operator, left.type, right.type) ?? "missing";
    const a = left.text;
    const b = right.text;
    if (left.type === "string") return combined(left, right, `concat(${a}, ${b})`, type);
    if (left.type === "float" && right.type === "float") {
      return combined(left, right, `(${a} ${operator} ${b})`, type);
    }
    if (left.type === "float") return combined(left, right, swapped("scale", a, b), type);
    if (right.type === "float") {
      return combined(left, right, `${operator === "*" ? "scale" : "shrink"}(${a}, ${b})`, type);
    }
    return combined(left, right, `${INTEGER_TOOLS[operator] ?? ""}(${a}, ${b})`, type, operator);
  }

  #comparison(node: Binary): Code {
    const [left, right] = this.#settled(node, this.#code(node.left), this.#code(node.right));
    const { operator } = node;
    if (operator === "=~" || operator === "!~") {
      const text = `${operator === "!~" ? "!" : ""}${right.text}.test(${left.text})`;
      return { ...combined(left, right, text, "boolean"), costly: true };
    }
    const [a, b] = this.#numbers(left, right);
    if (operator === "==" || operator === "!=") {
      return combined(left, right, `(${a} ${operator}= ${b})`, "boolean");
    }
    const text =
      left.type === "string"
        ? `(compareBytes(${a}, ${b}) ${operator} 0)`
        : `(${a} ${operator} ${b})`;
    return combined(left, right, text, "boolean");
  }

  /** Returns the operands of a comparison, converting an integer if the other side is a float. */
  #numbers(left: Code, right: Code): readonly [string, string] {
    if (left.type === "int" && right.type === "float") return [this.#asFloat(left), right.text];
    if (left.type === "float" && right.type === "int") return [left.text, this.#asFloat(right)];
    return [left.text, right.text];
  }

  #asFloat({ text, constant }: Code): string {
    if (constant === undefined) return `toFloat(${text})`;
    return this.#literal(Number(constant), "float").text;
  }

  #call(node: Call): Code {
    const signature = this.#typing.signatureOf(node);
    const spec = builtins.get(node.name);
    const pure = spec?.pure === true && signature.kind === "plain";
    // Functions that take a context are not memoized, because the time zone offset may change.
    const found = node.args.map((arg) => this.#code(arg));
    const ofTags = pure && found.every((arg) => arg.ofTags);
    const args = ofTags ? found : found.map((arg, i) => this.#remembered(arg, node.args[i]));
    const values = args.map(({ text, fails }, i) =>
      fails ? `argument(${i}, () => ${text})` : text,
    );
    if (signature.kind === "context") values.unshift(this.#context);
    const mayFail = spec?.mayFail ?? true;
    const callee = this.#callee(node.name, signature.call, values.length, mayFail);
    return {
      text: `${callee}(${values.join(", ")})`,
      type: signature.result,
      fails: mayFail || args.some(({ fails }) => fails),
      ofTags,
      usesTag: args.some(({ usesTag }) => usesTag),
      costly: true,
      constant: undefined,
    };
  }

  /** Returns the name to call. A function that may fail gets a wrapper that formats its errors. */
  #callee(name: string, call: unknown, arity: number, mayFail: boolean): string {
    const constant = this.#constant(call);
    if (!mayFail) return constant;
    const guarded = `g${this.#functions.length}`;
    const params = Array.from({ length: arity }, (_, i) => `p${i}`).join(", ");
    this.#functions.push(
      `function ${guarded}(${params}) { try { return ${constant}(${params}); }` +
        ` catch (error) { throw callError(${JSON.stringify(name)}, error); } }`,
    );
    return guarded;
  }

  /**
   * Memoizes either operand separately, unless both depend only on tags and the parent can be
   * memoized whole.
   */
  #settled(node: Binary, left: Code, right: Code): readonly [Code, Code] {
    if (left.ofTags && right.ofTags) return [left, right];
    return [this.#remembered(left, node.left), this.#remembered(right, node.right)];
  }

  /** Wraps code in a per-series memo if that is worthwhile. */
  #remembered(code: Code, node: Expression | undefined): Code {
    const { memos } = this.#input;
    if (!code.costly || !code.ofTags || !code.usesTag || node === undefined) return code;
    if (code.type === "missing" || !memos.open()) return code;
    this.#usesMemo = true;
    const site = `memo[${memos.site(node)}]`;
    const known = `(memo ??= memoOf(point.series))[${memos.site(node)}] !== undefined`;
    const text = `(${known} ? ${site} : (${site} = ${code.text}))`;
    return { ...code, text, ofTags: false };
  }
}

/**
 * The loop is part of the generated code, because a call per point costs more than most conditions.
 */
const ALL_POINTS = `return function (points, first, end, state, results) {
const { shape, tagKeys } = state, extra = undefined;
let i = first;
for (; i < end; i++) {
const point = points[i], runIndex = point.runIndex;
if (runIndex < 0 || point.shape !== shape || point.series.tagKeys !== tagKeys) return i;
if (results[runIndex] !== 0) continue;`;

const MEMO_OF = `const { slot, owner } = memos;
function memoOf(series) {
const entry = series.slots[slot];
return entry !== undefined && entry.owner === owner ? entry.results : memos.of(series); }`;

const INTEGER_TOOLS: Readonly<Record<string, string>> = {
  "+": "add",
  "-": "sub",
  "*": "mul",
  "/": "divide",
  "%": "remainder",
};

function literal(text: string, type: LambdaType): Code {
  const plain = { fails: false, ofTags: true, usesTag: false, costly: false };
  return { text, type, ...plain, constant: undefined };
}

function combined(
  left: Code,
  right: Code,
  text: string,
  type: LambdaType,
  operator?: string,
): Code {
  return {
    text,
    type,
    fails: left.fails || right.fails || operator === "/" || operator === "%",
    ofTags: left.ofTags && right.ofTags,
    usesTag: left.usesTag || right.usesTag,
    costly: left.costly || right.costly,
    constant: undefined,
  };
}

/** Generates a call with swapped arguments that still evaluates them in source order. */
function swapped(tool: string, a: string, b: string): string {
  return `((a, b) => ${tool}(b, a))(${a}, ${b})`;
}
