/** The entry point of the web UI, a single-page app with hash routing. */

import { render } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { AlertsPage } from "./alerts/alerts-page.tsx";
import type { Session } from "./api/answers.ts";
import { get } from "./api/api.ts";
import { forgetAnswers, usePolled, useReach } from "./api/polled.ts";
import { CurrentUser } from "./api/user.ts";
import { ClusterPage } from "./cluster/cluster-page.tsx";
import { Loaded } from "./components/loaded.tsx";
import type { Place } from "./components/route.ts";
import { rememberWays } from "./components/scroll-restore.tsx";
import { usePlace } from "./components/use-route.ts";
import { ConfigPage } from "./config/config-page.tsx";
import { EventPage } from "./event/event-page.tsx";
import { HandlersPage } from "./handlers/handlers-page.tsx";
import { HistoryPage } from "./history/history-page.tsx";
import { Frame, Opening } from "./layout/frame.tsx";
import { SignIn } from "./layout/sign-in.tsx";
import { LogPage } from "./log/log-page.tsx";
import { OnCallPage } from "./oncall/oncall-page.tsx";
import { MorningPage } from "./oncall-report/morning-page.tsx";
import { RecordingsPage } from "./recordings/recordings-page.tsx";
import { SilencesPage } from "./silences/silences-page.tsx";
import { TaskPage } from "./tasks/task-page.tsx";
import { TasksPage } from "./tasks/tasks-page.tsx";
import { UsersPage } from "./users/users-page.tsx";

const USER_MS = 60_000;

/** Set if the last visit was authorized. Pages then start loading before the session is checked. */
const LET_IN = "kapacitor-let-in";

/** Loaded lazily, because the editor and its dependencies are larger than the rest of the UI. */
const loadEditor = async () => (await import("./editor/editor-page.tsx")).EditorPage;
/** Loaded lazily, because they are not needed to respond to an alert. */
const loadRota = async () => (await import("./rota/rota-page.tsx")).RotaPage;
const loadPerson = async () => (await import("./person/person-page.tsx")).PersonPage;

function Pages() {
  const place = usePlace();
  const reach = useReach();
  const session = usePolled("session", (signal) => get<Session>("/sessions", signal), USER_MS);
  const { data: user, again } = session;
  /** Distinguishes an expired session from signing out. */
  const isIn = useRef(false);
  const isNamed = user !== undefined && user.name !== "";
  useEffect(() => {
    if (isNamed) isIn.current = true;
  }, [isNamed]);
  const isUnknown = user?.authentication === true && user.name === "";
  const isLetIn = user === undefined ? undefined : !isUnknown;
  useEffect(() => {
    if (isLetIn === true) localStorage.setItem(LET_IN, "yes");
    if (isLetIn === false) localStorage.removeItem(LET_IN);
  }, [isLetIn]);
  const isOver = reach === "locked";
  const left = (): void => {
    isIn.current = false;
    again();
  };
  const signedIn = (): void => {
    forgetAnswers();
    again();
  };
  if (isUnknown || isOver) return <SignIn isAgain={isOver || isIn.current} onDone={signedIn} />;
  if (user === undefined && session.refusal === undefined && localStorage.getItem(LET_IN) === null)
    return <Opening page={place.page} />;
  return (
    <CurrentUser.Provider value={user}>
      <Frame page={place.page} user={user} onLeave={left}>
        {pageOf(place, user)}
      </Frame>
    </CurrentUser.Provider>
  );
}

function pageOf(place: Place, user: Session | undefined) {
  switch (place.page) {
    case "alerts":
      return <AlertsPage place={place} />;
    case "event":
      return <EventPage place={place} />;
    case "oncall":
      return <OnCallPage place={place} />;
    case "morning":
      return <MorningPage place={place} />;
    case "rota":
      return <Loaded key="rota" load={loadRota} place={place} />;
    case "person":
      return <Loaded key="person" load={loadPerson} place={place} />;
    case "silences":
      return <SilencesPage />;
    case "tasks":
      return <TasksPage place={place} />;
    case "handlers":
      return <HandlersPage place={place} />;
    case "history":
      return <HistoryPage place={place} />;
    case "cluster":
      return <ClusterPage />;
    case "log":
      return <LogPage place={place} />;
    case "recordings":
      return <RecordingsPage />;
    case "config":
      return <ConfigPage place={place} />;
    case "users":
      return <UsersPage self={user?.name ?? ""} />;
    case "editor":
      return <Loaded key="editor" load={loadEditor} place={place} />;
    case "task":
      return <TaskPage place={place} />;
    default:
      return (
        <p class="none page">
          Page not found.{" "}
          <a class="link" href="#alerts">
            Go to Alerts
          </a>
        </p>
      );
  }
}

rememberWays();
const root = document.getElementById("pages") ?? document.body;
// Remove the placeholder from index.html.
root.replaceChildren();
render(<Pages />, root);
