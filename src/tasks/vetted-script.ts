/** Supports script editors with diagnostics, the pipeline, and the names for autocompletion. */

import type { Dbrp } from "#model/dbrp.ts";
import type { TickError } from "#tick/diagnostic.ts";
import type { NodeType, PropertySpec, TaskType, TickEnvironment } from "#tick/environment.ts";
import { evaluateScript, hasOpenVars, validateScript } from "#tick/evaluate.ts";
import { builtins } from "#tick/functions/builtins.ts";
import { varsToJson } from "#tick/vars.ts";
import type { VarsJson } from "./ports.ts";

export interface ScriptDiagnostic {
  /** 1-based, or 0 if the error applies to the whole script. */
  readonly line: number;
  /** 1-based byte column. */
  readonly char: number;
  readonly message: string;
  readonly hint: string;
  readonly summary?: string;
  readonly replacement?: string;
}

export interface VettedNode {
  readonly name: string;
  /** 0 for a generated node. */
  readonly line: number;
  readonly parents: readonly string[];
}

/** A script's errors. Its type, vars and pipeline are set only if there are none. */
export interface VettedScript {
  readonly faults: readonly ScriptDiagnostic[];
  readonly type: TaskType | "";
  /**
   * True if the script declares vars without a value, so it is a template unless a task sets them.
   */
  readonly template: boolean;
  readonly vars: VarsJson;
  /** The dbrps that the script declares. If there are none, the task must set them. */
  readonly dbrps: readonly Dbrp[];
  readonly nodes: readonly VettedNode[];
}

export function vettedScript(script: string, environment: TickEnvironment): VettedScript {
  const template = hasOpenVars(script);
  const faults = validateScript(script, { environment, template }).map(diagnosticOf);
  if (faults.length > 0) return { faults, type: "", template, vars: {}, dbrps: [], nodes: [] };
  const { type, vars, dbrps, nodes } = evaluateScript(script, { environment, template });
  return {
    faults,
    type,
    template,
    vars: { ...varsToJson(vars) },
    dbrps,
    nodes: nodes
      .filter((node) => node.type.hidden !== true)
      .map(({ name, position, parents }) => ({
        name,
        line: position?.line ?? 0,
        parents: parents.map((parent) => parent.name),
      })),
  };
}

function diagnosticOf(error: TickError): ScriptDiagnostic {
  const { line = 0, char = 0, hint = "", summary, replacement } = error;
  return {
    line,
    char,
    message: error.withoutPosition,
    hint,
    ...(summary && { summary }),
    ...(replacement && { replacement }),
  };
}

interface Word {
  readonly name: string;
  /** The parameter types, such as `string, [int]`. */
  readonly takes: string;
  readonly doc: string;
}

export interface ScriptVocabulary {
  /** The nodes that may follow `|`, and the sources. */
  readonly nodes: readonly (Word & {
    readonly properties: readonly (Word & {
      /** Properties that may follow this one, besides those of the node. */
      readonly opens: readonly Word[];
    })[];
  })[];
  /** The user-defined functions that may follow `@`. */
  readonly udfs: readonly Word[];
  /** The functions that lambdas may call. */
  readonly functions: readonly (Word & { readonly example: string })[];
}

export function scriptVocabulary({ nodes, dynamic }: TickEnvironment): ScriptVocabulary {
  const shown = [...nodes.values()].filter(({ hidden }) => hidden !== true);
  return {
    nodes: shown.map((node) => ({ ...nodeEntry(node), properties: propertiesOf(node) })),
    udfs: [...dynamic].map(([name, node]) => ({ ...nodeEntry(node), name })),
    functions: [...builtins.values()].map(({ name, doc, signatures, examples: [example] }) => ({
      name,
      doc,
      takes: [...new Set(signatures.map(({ params }) => params.join(", ")))]
        .slice(0, 3)
        .join(" or "),
      example: example === undefined ? "" : `${example.expression} = ${example.result}`,
    })),
  };
}

function propertiesOf({ properties }: NodeType) {
  const own = new Set(properties.map(({ name }) => name));
  return properties.map((property) => ({
    ...word(property),
    opens: (property.opens?.properties ?? []).filter(({ name }) => !own.has(name)).map(word),
  }));
}

const nodeEntry = (node: NodeType): Word => word({ ...node, name: node.method });

function word(spec: Pick<PropertySpec, "name" | "params" | "rest" | "optional" | "doc">): Word {
  const { name, params, rest, optional = 0, doc } = spec;
  const takes = params.map((type, i) => (i >= params.length - optional ? `[${type}]` : type));
  return { name, doc, takes: [...takes, ...(rest === undefined ? [] : [`${rest}…`])].join(", ") };
}
