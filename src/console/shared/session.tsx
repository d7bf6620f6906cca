/** The API key and the theme of a page. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { UNAUTHORIZED, apiKey, request, setApiKey } from "./api";
import { Alert } from "./components";
import { useAction } from "./hooks";

document.documentElement.dataset.theme = localStorage.getItem("theme") ?? "";

function toggleTheme(): void {
  const { dataset } = document.documentElement;
  const isDark = dataset.theme ? dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  dataset.theme = isDark ? "light" : "dark";
  localStorage.setItem("theme", dataset.theme);
}

function signOut(): void {
  setApiKey("");
  location.reload();
}

/** `beforeSignOut` returns whether to go ahead. */
export function SessionButtons({ beforeSignOut }: { beforeSignOut?: () => boolean }): JSX.Element {
  return (
    <div class="row session">
      <button class="quiet" onClick={toggleTheme}>
        Switch theme
      </button>
      {apiKey() && (
        <button class="quiet" onClick={() => (beforeSignOut?.() ?? true) && signOut()}>
          Sign out
        </button>
      )}
    </div>
  );
}

export function Brand(): JSX.Element {
  return (
    <strong class="row brand">
      <img src={`${location.pathname}/icon.svg`} alt="" width={24} height={24} /> framelane
    </strong>
  );
}

interface GateProps {
  /** A cheap request that needs the key. */
  probe: string;
  label: string;
  /** The command that creates such a key. */
  command: string;
  /** A further sentence on getting a key. */
  advice?: string;
  children: ComponentChildren;
}

/** Shows its children until the server asks for a key. */
export function KeyGate({ probe, label, command, advice, children }: GateProps): JSX.Element {
  const [isLocked, setLocked] = useState(false);
  const [key, setKey] = useState("");
  const signIn = useAction(() => setLocked(false));
  useEffect(() => addEventListener(UNAUTHORIZED, () => setLocked(true)), []);
  if (!isLocked) return <>{children}</>;

  function submit(event: Event): void {
    event.preventDefault();
    signIn.run(async () => {
      setApiKey(encodeURI(key.trim()));
      await request("GET", probe).catch((error: unknown) => {
        setApiKey("");
        throw error;
      });
      setKey("");
    });
  }
  return (
    <main class="gate">
      <form class="card stack" onSubmit={submit}>
        <Brand />
        <h1>Sign in</h1>
        <label class="field">
          {label}
          <input
            type="password"
            required
            autoFocus
            value={key}
            onInput={(event) => setKey(event.currentTarget.value)}
          />
        </label>
        <Alert error={signIn.error} />
        <button class="primary" disabled={signIn.isBusy}>
          Continue
        </button>
        <p class="muted">
          Create one with <code>{command}</code>. It is kept until you close this tab. {advice}
        </p>
      </form>
    </main>
  );
}

/** The console's URL in the playground, and the reverse. Empty if it is on a private listener. */
export const OTHER_PAGE = document.body.dataset.otherPage ?? "";
