/**
 * The title of a tab that nobody looks at: how many alerts are critical, and a notification for people who have switched it on.
 */

import { useEffect, useRef, useState } from "preact/hooks";
import type { EventList } from "../api/answers.ts";
import { get, warn, warning } from "../api/api.ts";
import { lateMs, usePolled } from "../api/polled.ts";
import { span } from "../components/format.ts";
import { visible } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { setCritical } from "../components/title.ts";
import { type CriticalAlert, criticalIn, News, newsWords } from "./critical.ts";

const EVERY_MS = 10_000;
const SWITCH = "kapacitor.notify";
/** One storm is one notification. */
const SHOWN_MAX = 3;

/** Also says which alerts are new, for those who listen. */
export function useCriticalNews(): string {
  const { data } = usePolled(
    "critical",
    (signal) => get<EventList>("/alerts/events?min-level=CRITICAL", signal),
    EVERY_MS,
    true,
  );
  const news = useRef(new News());
  const [words, setWords] = useState("");
  // People who have signed out see no numbers.
  useEffect(() => () => setCritical(0), []);
  useEffect(() => {
    if (data === undefined) return;
    const alerts = criticalIn(data);
    setCritical(alerts.length);
    showIcon(alerts.length > 0);
    const fresh = news.current.of(alerts);
    setWords(newsWords(fresh));
    if (document.hidden && mayNotify()) fresh.slice(0, SHOWN_MAX).forEach(notify);
  }, [data]);
  return words;
}

const link = document.querySelector<HTMLLinkElement>('link[rel="icon"]');
const calm = link?.href ?? "";

function showIcon(hasCritical: boolean): void {
  if (link !== null) link.href = hasCritical ? (link.dataset["alarm"] ?? calm) : calm;
}

/** Browsers allow notifications on pages that came encrypted or from this machine. */
const canNotify = "Notification" in globalThis && isSecureContext;

function mayNotify(): boolean {
  return (
    canNotify && Notification.permission === "granted" && localStorage.getItem(SWITCH) === "on"
  );
}

function notify({ key, topic, id, message }: CriticalAlert): void {
  const shown = new Notification(`${id} is critical`, { body: message, tag: key });
  shown.onclick = () => {
    window.focus();
    location.hash = linkTo("event", { topic, id });
  };
}

/** A switch for notifications; nothing where the browser has none. */
export function NotifySwitch() {
  const [isOn, setOn] = useState(mayNotify);
  if (!canNotify) return null;
  const change = async (): Promise<void> => {
    localStorage.setItem(SWITCH, isOn ? "off" : "on");
    if (!isOn) await Notification.requestPermission();
    setOn(mayNotify());
  };
  return (
    <label class="check">
      <input type="checkbox" checked={isOn} onChange={change} />
      Show browser notifications for new critical alerts while this tab is in the background
    </label>
  );
}

/** Shows the age of the page's data while a new answer is overdue. */
export function Late() {
  const [late, setLate] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setLate(lateMs()), 1000);
    return () => clearInterval(timer);
  }, []);
  if (late === 0) return null;
  return (
    <p class="away" role="status">
      <strong>This data is {span(late)} old.</strong> Kapacitor is responding slowly. Retrying
      automatically.
    </p>
  );
}

/** Saved, and not as it was meant: the list that shows the change does not say so. */
export function Warned() {
  const [text, setText] = useState(warning.text);
  useEffect(() => {
    warning.listeners.add(setText);
    return () => {
      warning.listeners.delete(setText);
    };
  }, []);
  if (text === "") return null;
  return (
    <p class="away" role="status">
      <strong>Saved with a warning:</strong> {visible(text)}{" "}
      <button type="button" class="link" onClick={() => warn("")}>
        Close
      </button>
    </p>
  );
}
