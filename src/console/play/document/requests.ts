/** What the playground submits. A composition may be a customer's, whose file and webhook an experiment must not touch. */
import { type Composition, asText } from "./composition";

export function deliveryFields(composition: Composition): string[] {
  return ["destination", "webhook_url", "metadata"].filter((name) => composition[name]);
}

export function undelivered(composition: Composition, kind: "draft" | "render"): Composition {
  return { ...composition, destination: undefined, webhook_url: undefined, metadata: { playground: kind } };
}

export function isStill(format: unknown): boolean {
  return ["png", "jpg", "jpeg"].includes(asText(format));
}

/** The time of the frame that a PNG or JPEG shows. */
export const STILL_TIME = ["encoding", "at"];
