/** Moves parts of the last frame to where their elements are now, until the server has drawn them there. */
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { isWithin, steps } from "../document/composition";
import { flattened, restored } from "../document/flat";
import { type Vector, add, cornersOf, mapping, pointsOf, quadOf, scaled, times } from "../document/geometry";
import { withFields, without } from "../document/json";
import { keptIn } from "../document/kept";
import type { Box } from "../document/layout";
import { fetchImage } from "../state/images";
import { type Frame, frameRequest } from "../state/preview";
import * as store from "../state/store";

/** Two JPEG frames differ by about this much where they show the same, summed over the channels. */
const NOISE = 24;
/** Covers antialiased edges. */
const BLEED: Vector = [1.02, 1.04];

/** The elements that a gesture holds, and where it takes them. */
export interface Motion {
  paths: string[];
  move: (point: Vector) => Vector;
  /** Whether the content slides within a box that stays. */
  isPan?: boolean;
}

interface Layers {
  /** The frame without the held elements. */
  plate: ImageBitmap;
  /** The pixels that they add to it. */
  cutout: OffscreenCanvas;
}

function pixelsOf(image: CanvasImageSource, { width, height }: ImageBitmap): ImageData {
  const context = new OffscreenCanvas(width, height).getContext("2d");
  context?.drawImage(image, 0, 0, width, height);
  return context?.getImageData(0, 0, width, height) ?? new ImageData(width, height);
}

async function layersOf(frame: Frame, image: HTMLImageElement, paths: string[]): Promise<Layers> {
  const kept = keptIn(frame.composition, frame, store.viewpoint.value);
  const hidden = paths.reduce(
    (text, path) => withFields(without(text, [...steps(path), "keyframes", "opacity"]), steps(path), { opacity: 0 }),
    flattened(frame.text, kept),
  );
  const text = restored(hidden, frame.text, kept, { reach: "automatic" });
  const plate = await createImageBitmap(
    await fetchImage("v1/preview", frameRequest(text, frame.values, frame.time, frame.width)),
  );
  const pixels = pixelsOf(image, plate);
  const behind = pixelsOf(plate, plate).data;
  const distance = (index: number): number => Math.abs((pixels.data[index] ?? 0) - (behind[index] ?? 0));
  for (let index = 0; index < behind.length; index += 4)
    pixels.data[index + 3] = (255 * (distance(index) + distance(index + 1) + distance(index + 2) - NOISE)) / NOISE;
  const cutout = new OffscreenCanvas(plate.width, plate.height);
  cutout.getContext("2d")?.putImageData(pixels, 0, 0);
  return { plate, cutout };
}

function outlineOf(corners: number[]): Path2D {
  return new Path2D(`M${cornersOf(scaled(quadOf(corners), BLEED, [0.5, 0.5])).join(" ")}Z`);
}

export function Sprites({ frame, boxes, motion }: { frame: Frame; boxes: Box[]; motion?: Motion }): JSX.Element {
  const canvas = useRef<HTMLCanvasElement>(null);
  const [image] = useState(() => Object.assign(new Image(), { src: frame.url }));
  const [layers, setLayers] = useState<Layers & { key: string }>();
  const moved = boxes.flatMap(({ path, drawn, corners }) => {
    const held = motion?.paths.some((outer) => isWithin(path, outer)) ? motion : undefined;
    const now = held ? pointsOf(corners).flatMap(held.move) : corners;
    const isMoved = drawn && (held || now.some((value, index) => Math.abs(value - (drawn[index] ?? 0)) > 0.5));
    return isMoved ? [{ path, drawn, now, isPan: held?.isPan }] : [];
  });
  const sprites = moved.filter(({ path }) => !moved.some((outer) => outer.path !== path && isWithin(path, outer.path)));
  // The frame has paths of its own.
  const paths = frame.layout.boxes
    .filter(({ corners }) => sprites.some(({ drawn }) => drawn === corners))
    .map(({ path }) => path);
  const key = paths.join();
  useEffect(() => {
    // Without layers, the whole rectangle moves.
    if (motion && key && layers?.key !== key)
      layersOf(frame, image, paths).then(
        (layers) => setLayers({ ...layers, key }),
        () => undefined,
      );
  }, [key, !motion]);
  useLayoutEffect(() => {
    const context = canvas.current?.getContext("2d");
    if (!context) return;
    const { width, height } = frame.layout;
    const { plate, cutout = image } = layers?.key === key ? layers : ({} as Partial<Layers>);
    context.canvas.width = frame.width;
    context.canvas.height = (frame.width * height) / width;
    context.scale(frame.width / width, context.canvas.height / height);
    context.fillStyle = "#8888";
    if (plate) context.drawImage(plate, 0, 0, width, height);
    else for (const { drawn } of sprites) context.fill(outlineOf(drawn));
    for (const { drawn, now, isPan } of sprites) {
      const move = mapping(quadOf(drawn), quadOf(now));
      const origin = move([0, 0]);
      const direction = (unit: Vector): Vector => add(move(unit), times(origin, -1));
      context.save();
      if (isPan) context.clip(outlineOf(drawn));
      context.transform(...direction([1, 0]), ...direction([0, 1]), ...origin);
      context.clip(outlineOf(drawn));
      context.drawImage(cutout, 0, 0, width, height);
      context.restore();
    }
  });
  return <canvas ref={canvas} class="sprites" hidden={!sprites.length} />;
}
