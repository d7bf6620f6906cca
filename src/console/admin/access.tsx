/** Disables the controls that cannot work: with a read-only admin key, or without a quorum. The server enforces both. */
import { type ComponentChildren, type JSX, createContext } from "preact";
import { useContext } from "preact/hooks";
import { type Key, type KeyList, apiKey } from "../shared/api";
import { dateTime } from "../shared/format";
import { usePoll } from "../shared/hooks";
import { RECOVERY, fullAccessUntil, hasSecret } from "./lockout";

export const ReadOnly = createContext(false);
export const HasQuorum = createContext(true);

const REFRESH_MS = 30_000;
const EXPIRY_NOTICE_MS = 7 * 86_400_000;

/** All keys; none on a server without keys. */
export function useKeys(): Key[] {
  return usePoll<KeyList>(apiKey() ? "admin/v1/keys" : undefined, undefined, REFRESH_MS).data?.data ?? [];
}

export function hasReadOnlyKey(keys: Key[]): boolean {
  const candidates = keys.filter((key) => hasSecret(key, apiKey()));
  return candidates.length > 0 && candidates.every(({ scope }) => scope === "read");
}

/** Shown on every page in the week before the last admin key with full access expires. */
export function ExpiryBanner({ keys }: { keys: Key[] }): JSX.Element | null {
  const until = fullAccessUntil(keys);
  if (until <= Date.now() || until > Date.now() + EXPIRY_NOTICE_MS) return null;
  return (
    <p class="notice warn">
      The last admin key with full access expires on {dateTime(new Date(until).toISOString())}, and so does any that it
      creates. {RECOVERY}
    </p>
  );
}

/** Controls that change something on the server. */
export function Controls({ children }: { children: ComponentChildren }): JSX.Element {
  const isReadOnly = useContext(ReadOnly);
  const hasQuorum = useContext(HasQuorum);
  return (
    <fieldset class="controls" role="none" disabled={isReadOnly || !hasQuorum}>
      {children}
    </fieldset>
  );
}
