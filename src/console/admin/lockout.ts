/** Which admin keys keep the operator in, and what revoking one does. */
import type { Key } from "../shared/api";
import { dateTime } from "../shared/format";

export const RECOVERY =
  "To get a new one, stop the server and run “framelane keys create --admin” on its machine. " +
  "A coordinator with the cluster's credentials can keep running.";

/** Compares the hint, which two keys may share. */
export function hasSecret({ hint }: Key, secret: string): boolean {
  return hint === `fla_…${secret.slice(-4)}`;
}

function expiryOf({ expires_at }: Key): number {
  return expires_at ? Date.parse(expires_at) : Infinity;
}

/** The time until which one of `keys` can create keys: `Infinity` if one never expires, and 0 if none ever could. */
export function fullAccessUntil(keys: Key[]): number {
  return Math.max(0, ...keys.filter(({ admin, scope }) => admin && scope === "full").map(expiryOf));
}

/** What happens to this tab: nothing, it is signed out, or it switches to the key that it has just created. */
export type SessionEffect = "none" | "sign-out" | "switch";

export function revocationEffect(key: Key, keys: Key[], session: SessionEffect, now: number): string {
  const others = keys.filter(({ id }) => id !== key.id);
  const until = fullAccessUntil(others);
  const endsAccessSooner = until < fullAccessUntil(keys);
  if (endsAccessSooner && until <= now)
    return `It is the last admin key with full access: nobody can then change anything here, or create another key. ${RECOVERY}`;
  const effects = {
    none: "Its users lose access immediately.",
    "sign-out": "You are signed in with it, and need the secret of another admin key to sign in again.",
    switch: "You are signed in with it. This tab continues with the key that you have just created: save that one.",
  };
  if (!endsAccessSooner) return effects[session];
  const expiry = dateTime(new Date(until).toISOString());
  return `${effects[session]} The other admin keys with full access expire by ${expiry}, and so do those that they create.`;
}
