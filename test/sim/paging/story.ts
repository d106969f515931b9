/** Generates stories: a setup, and what then happens to alerts, people and the configuration. */

/** The timers of every setup, in seconds. The first two are those that `init` writes. */
export const [GROUP_WAIT, GROUP_INTERVAL, NEXT, ACK_DURATION] = [5, 30, 180, 400];

/** The only person of a second rota, which a setup with `after` has, and that rota's delay. */
export const [MANAGER, AFTER] = ["emil", 450];

/** Longer than a snooze, and than five minutes after the end of one. */
export const DOWNTIME = 800;

export const HOSTS = ["alpha", "bravo", "delta"];
/** The host whose points arrive as a backlog. */
export const LATE_HOST = "echo";

/** A story draws only two or three of these, so that its kinds of action meet often. */
const THEMES = [
  ...["ok", "ok", "warn", "warn", "replace", "replace replace", "end", "end", "backlog relapse"],
  ...[
    "ack",
    "ack",
    "key",
    "warn key",
    "snooze",
    "ack unack",
    "snooze unack",
    "reassign",
    "silence",
    "button",
    "inhibit",
  ],
  ...["handoff", "away", "break", "correct", "steps", "fallback", "rename", "reorder"],
  ...["restart", "kill"],
].map((theme) => theme.split(" "));

export const KINDS = [...new Set(THEMES.flat())];

/** The actions that impair a member, each with what the member then lacks. */
export const OUTAGES = {
  cut: ["peers", "receivers", "agents"],
  pause: ["process", "agents"],
  split: ["peers"],
  block: ["receivers"],
  fill: ["disk"],
};

/** The actions that set one member's clock, each with its error in seconds. */
export const CLOCKS = { ahead: 600, behind: -180, ntp: 0 };

/** Just before and after each timer and the five minutes in which an alert returns. */
const GAPS = [2, 8, 20, 42, 100, 170, 200, 280, 320, 430, 610];

/** The kinds of action that make no sense for a source. */
const UNUSED = {
  disk: ["end"],
  event: ["end", "backlog", "relapse", "warn", "replace", "ok"],
  webhook: ["backlog", "relapse", "warn"],
  pager: ["backlog", "relapse"],
  job: ["end", "backlog", "relapse", "warn"],
};

function pickerOf(seed) {
  let draws = 0;
  return (all) => all[Bun.hash.xxHash32(`${seed} ${draws++}`) % all.length];
}

export function storyOf(seed) {
  const pick = pickerOf(seed);
  const members = seed % 10 === 0 ? 3 : 1;
  const setup = {
    members,
    owners: pick([members, Math.min(2, members)]),
    source: pick(["disk", "disk", "disk", "disk", "event", "webhook", "pager", "job"]),
    route: pick(["critical", "critical", "all"]),
    policy: pick(["short", "short", "steps", "loop"]),
    group: pick([true, true, false]),
    fallback: pick(["none", "hook", "pagerduty", "pagerduty", "rota"]),
    caller: pick(["anna", "ben", "nobody"]),
    // The age of points, in seconds, as when an agent flushes after each interval.
    lag: seed % 4 === 1 ? 10 : 0,
    alarms: false,
  };
  if (seed % 10 === 7 && seed % 50 !== 7) return returnStory(setup, pick);
  if (seed % 10 === 5) return outageStory(setup, pick);
  const usable = THEMES.filter(([kind]) => !UNUSED[setup.source].includes(kind));
  const kinds = ["crit", ...Array.from({ length: pick([2, 3]) }, () => pick(usable)).flat()];
  if (members > 1) kinds.push("kill");
  if (setup.source === "pager" && setup.route === "all") kinds.push("warn");
  if (kinds.includes("key")) setup.caller = pick(["anna", "anna", "ben"]);
  if (kinds.includes("key") && kinds.includes("warn")) setup.route = "all";
  // Everybody has a second contact method, which is only for critical alerts.
  setup.alarms = kinds.includes("warn") && setup.route === "all" && setup.group && seed % 3 !== 1;
  const hosts = HOSTS.slice(0, pick([1, 2, 2, 3]));
  const gaps = pick([GAPS, GAPS, GAPS.slice(0, 5)]);
  const opening = kinds.includes("warn") ? ["crit", "warn"] : ["crit"];
  const longGapAt = seed % 50 === 7 ? pick([2, 4, 6]) : -1;
  let at = 0;
  const times = [];
  const actions = Array.from({ length: 9 }, (_, i) => {
    const kind = pick(i === 0 ? opening : kinds);
    // A key is pressed during a call. Some stories go on only after the escalation has ended.
    if (kind === "key") at += pick([2, 2, 8, 200]);
    else if (i > 0 && kind === "crit" && kinds.includes("key")) at += pick([8, 20, 320]);
    else if (i > 0) at += i === longGapAt ? 7_400 : pick(i === 1 ? [...gaps, 620, 620] : gaps);
    // At exactly five minutes, milliseconds would decide whether an alert has returned.
    while (times.includes(at - 300)) at += 3;
    times.push(at);
    return { at, kind, host: pick(hosts) };
  });
  // Some alerts begin with a point from an agent's buffer, and go on with punctual ones.
  if (seed % 8 === 3 && setup.source === "disk" && actions[0].kind === "crit")
    actions[0].kind = "late";
  return { setup, actions };
}

/** An acknowledged alert resolves and returns, with another action before and after that. */
function returnStory(setup, pick) {
  const before = pick(["silence", "silence", "handoff", "handoff", "break", "crit"]);
  const between = pick([[], [], "rename", "correct", "restart"]);
  const after = before === "silence" ? before : pick(["unack", "unack", "handoff", "reassign"]);
  const response = pick(["ack", "ack", "volunteer", "volunteer", "outsider"]);
  const kinds = ["crit", response, before, "ok", between, "crit", after, "ok", "crit"].flat();
  let at = 0;
  const actions = kinds.map((kind, i) => {
    if (i > 0) at += pick(i === 1 ? [2, 20, 200, 620] : [8, 42, 42, 130]);
    return { at, kind, host: kind === "break" ? pick(HOSTS) : HOSTS[0] };
  });
  const source = pick(["disk", "disk", "webhook", "pager", "job"]);
  return { setup: { ...setup, source }, actions };
}

/**
 * A member is impaired while people handle alerts. With the first host it is the sender, and with the
 * second a standby. In some stories, all other members die before it is healed.
 */
function outageStory(setup, pick) {
  const members = pick([2, 2, 3]);
  const outage = pick(["cut", "cut", "cut", "cut", "pause", "pause", "split", "block", "fill"]);
  const actions = [{ at: 0, kind: "crit", host: HOSTS[0] }];
  const add = (kind, gaps, host = pick(HOSTS.slice(0, 2))) => {
    let at = actions.at(-1).at + pick(gaps);
    while (actions.some((one) => one.at === at - 300)) at += 3;
    actions.push({ at, kind, host });
  };
  add(pick(["crit", "crit", "ack", "silence"]), [2, 20, 42]);
  add(outage, [2, 8, 42, 100, 150], pick([HOSTS[0], HOSTS[0], HOSTS[1]]));
  const gaps = pick([[5], [8, 20, 42], [8, 20, 42], [20, 100, 170], [170, 225]]);
  const during = pick([
    "ack crit ok",
    "silence crit ok",
    "crit ok crit",
    "ok crit ack",
    "crit ack handoff",
    "crit silence ack",
  ]);
  const host = pick(HOSTS.slice(0, 2));
  if (outage === "cut" && pick([true, false, false, false, false])) add("lose", [20, 100]);
  else
    for (const kind of during.split(" ")) add(kind, gaps, pick([host, host, HOSTS[0], HOSTS[2]]));
  add("heal", gaps);
  add(pick(["crit", "crit", "ok", "ack"]), [12, 42, 200]);
  const source = pick(["disk", "disk", "webhook", "job"]);
  const cut = actions.findIndex(({ kind }) => kind === "cut");
  if (cut >= 0 && pick([true, false, false]))
    actions.splice(cut + 1, 0, { ...actions[cut], at: actions[cut].at + 3, kind: "reboot" });
  return { setup: { ...setup, members, owners: members, source, health: true }, actions };
}

/** A silence or a snooze interrupts an escalation, before or after a second rota's delay is over. */
export function delayedStoryOf(seed) {
  const pick = pickerOf(`delayed ${seed}`);
  const members = seed % 5 === 0 ? 3 : 1;
  const setup = {
    ...TUTORIAL,
    members,
    owners: members,
    source: pick(["disk", "disk", "webhook", "job"]),
    policy: pick(["short", "short", "steps", "loop"]),
    group: pick([true, true, false]),
    fallback: pick(["none", "none", "pagerduty"]),
    caller: pick(["nobody", "nobody", "ben", MANAGER]),
    after: AFTER,
  };
  const actions = [{ at: 0, kind: "crit", host: HOSTS[0] }];
  const add = (kind, gaps, host = HOSTS[0]) => {
    let at = actions.at(-1).at + pick(gaps);
    while (actions.some((one) => one.at === at - 300)) at += 3;
    actions.push({ at, kind, host });
  };
  if (pick([true, false, false, false])) add("crit", [2, 100, 320], HOSTS[1]);
  const pause = pick(["silence", "silence", "snooze"]);
  add(pause, [20, 200, 470, 470, 610, 610]);
  const during = pick(["", "", "", "", "restart", "handoff", "snooze", "silence"]);
  if (during && during !== pause) add(during, [20, 100]);
  // A snooze ends by itself.
  if (pause === "silence") add("silence", [100, 320, 430, 610]);
  const kinds = ["ack", "ack", "snooze", "unack", "restart", "kill", "handoff", "silence", "ok"];
  const gaps = [20, 100, 200, 340, 340, 520];
  add(pick(kinds), pause === "snooze" ? gaps.map((gap) => gap + ACK_DURATION) : gaps);
  for (let i = 0; i < 2; i++) add(pick([...kinds, "crit", "inhibit"]), gaps);
  return { setup, actions };
}

/** A rota has no `next` and no fallback, and its server can be down while a snooze or silence ends. */
export function loneStoryOf(seed) {
  const pick = pickerOf(`lone ${seed}`);
  const setup = { ...TUTORIAL, policy: "alone", group: pick([true, false]) };
  const themes = ["ack unack", "snooze down", "snooze unack", "button down", "silence", "ok crit"];
  const others = ["crit", "handoff", "restart", "inhibit", "correct", "rename"];
  const kinds = ["crit", ...[pick(themes), pick(others), pick(themes)].join(" ").split(" ")];
  let at = 0;
  const actions = kinds.map((kind, i) => {
    // A button's silence lasts two hours.
    if (kind === "down" && kinds[i - 1] === "button") at += 7_100;
    else if (i > 0) at += pick([8, 42, 170, 320, 610]) + (kinds[i - 1] === "down" ? DOWNTIME : 0);
    return { at, kind, host: kind === "crit" && i > 0 ? pick(HOSTS) : HOSTS[0] };
  });
  return { setup, actions };
}

/** One member of three gets a wrong clock during an incident, or its disk is restored days after one. */
export function misledStoryOf(seed) {
  const pick = pickerOf(`misled ${seed}`);
  const isRestored = seed % 2 === 0;
  const setup = {
    ...TUTORIAL,
    members: 3,
    owners: 3,
    source: pick(["disk", "disk", "webhook", isRestored ? "pager" : "job"]),
    policy: pick(["short", "steps"]),
    group: pick([true, true, false]),
    fallback: pick(["none", "pagerduty"]),
    // A job that checks in all the time would be missed while the site is off.
    health: !isRestored,
  };
  const actions = [];
  const add = (kind, gaps, host = HOSTS[0]) => {
    let at = (actions.at(-1)?.at ?? 0) + pick(gaps);
    while (actions.some((one) => one.at === at - 300)) at += 3;
    actions.push({ at, kind, host });
  };
  if (isRestored) {
    add("crit", [0]);
    add("snapshot", [8, 42, 200], pick(HOSTS));
    if (pick([true, false])) add("ack", [8, 200]);
    add("ok", [20, 200]);
    add("days", [100]);
    // The members purge the recovery meanwhile.
    add("restore", [1_300]);
    add("crit", [42, 200], pick(HOSTS.slice(0, 2)));
    return { setup, actions };
  }
  const kinds = pick([
    ["crit", "clock"],
    ["clock", "crit"],
  ]).concat(
    Array.from({ length: 3 }, () => pick(["crit", "ack", "snooze", "silence", "ok", "ntp"])),
  );
  for (const [i, kind] of kinds.entries()) {
    const gaps = i === 0 ? [0] : [8, 42, 100, 200];
    if (kind === "clock") add(pick(["ahead", "ahead", "behind"]), gaps, pick(HOSTS));
    else add(kind, gaps, i < 2 ? HOSTS[0] : pick(HOSTS.slice(0, 2)));
  }
  return { setup, actions };
}

/** Returns a line such as `source=disk group=true: 0 crit alpha, 20 ack alpha`. */
export function formatStory({ setup, actions }) {
  const keys = Object.entries(setup).filter(([key, value]) => TUTORIAL[key] !== value);
  const steps = actions.map(({ at, kind, host }) => `${at} ${kind} ${host}`);
  return `${keys.map((pair) => pair.join("=")).join(" ")}: ${steps.join(", ")}`;
}

export function parseStory(line) {
  const [keys, steps] = line.split(": ");
  const setup = { ...TUTORIAL };
  for (const [, key, value] of keys.matchAll(/(\w+)=(\w+)/g))
    setup[key] = typeof TUTORIAL[key] === "string" ? value : JSON.parse(value);
  const actions = steps.split(", ").map((step) => {
    const [at, kind, host = HOSTS[0]] = step.split(" ");
    return { at: Number(at), kind, host };
  });
  return { setup, actions };
}

/** The keys that a line leaves out. */
export const TUTORIAL = {
  members: 1,
  owners: 1,
  source: "disk",
  route: "critical",
  policy: "short",
  group: true,
  fallback: "none",
  caller: "nobody",
  lag: 0,
  alarms: false,
  health: false,
  after: 0,
};

/** Returns the setup after an edit of the routes. */
export function edited(setup, { at, kind }) {
  const edits = {
    steps: {
      policy: { alone: "alone", short: "steps", steps: "longer", longer: "short", loop: "loop" }[
        setup.policy
      ],
    },
    fallback: { fallback: setup.fallback === "pagerduty" ? "hook" : "pagerduty" },
    rename: { name: `pager${at}` },
    reorder: { isReversed: !setup.isReversed },
  };
  return { ...setup, ...edits[kind] };
}
