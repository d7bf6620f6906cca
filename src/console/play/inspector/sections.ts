/** The sections of the property panel, and the styles of texts and captions. Every other field is under "More". */
import type { Element, Values } from "../document/composition";

const FONT = "font_family font_size font_weight text_color text_transform text_align";
const PLACED = {
  Position: "x y width height scale z_rotation opacity",
  Timing: "time duration visible",
  Animation: "motion effects",
};
const PICTURE = "source_url fit zoom border_radius mask_shape";
const COLOR = "brightness contrast saturation blur";
const AUDIO = "volume muted loop fade_in_duration fade_out_duration duck";

/** By kind of element: the names of the fields, by section. */
const SECTIONS: Record<string, Record<string, string>> = {
  canvas: {
    Size: "width height",
    Background: "background_color background_gradient background_image_url",
    Output: "duration frame_rate output_format alpha output_filename",
  },
  text: { Content: "text spans counter", Font: `${FONT} text_fit`, Style: "background_color stroke_color", ...PLACED },
  captions: { Content: "captions_url max_words", Style: "word_animation background_color", Font: FONT, ...PLACED },
  image: { Blur: "redact", Picture: PICTURE, ...PLACED, Color: COLOR },
  video: { Blur: "redact", Picture: PICTURE, Playback: `in_point out_point speed ${AUDIO}`, ...PLACED, Color: COLOR },
  media: { Blur: "redact", Picture: PICTURE, Playback: "volume muted", ...PLACED, Color: COLOR },
  audio: { Audio: `source_url speech ${AUDIO}`, Timing: "time duration in_point out_point visible" },
  shape: { Shape: "qr backdrop_blur fill border_radius stroke stroke_width", ...PLACED },
  waveform: { Waveform: "style color bars", ...PLACED },
  box: { Box: "background_color border_radius flex_direction gap justify_content align_items padding", ...PLACED },
  scene: { Scene: "background_color", ...PLACED },
};
/** A section has these only while they are set. */
const IF_SET = "text spans counter captions_url word_animation speech qr stroke_color backdrop_blur redact".split(" ");
/** These differ between the elements of a selection. */
const INDIVIDUAL =
  "text spans counter captions_url source_url redact speech qr x y width height time visible in_point out_point".split(
    " ",
  );

export const LABELS: Record<string, string> = {
  alpha: "Transparent",
  fade_in_duration: "Fade in",
  fade_out_duration: "Fade out",
  z_rotation: "Rotation",
  border_radius: "Corner radius",
  max_words: "Words at a time",
  text_transform: "Case",
  stroke_color: "Outline color",
  duck: "Duck under other audio",
};

export function kindOf(element?: Element): string {
  if (element?.captions_url ?? element?.transcript_source) return "captions";
  return element?.type ?? "canvas";
}

export function sectionsOf(
  element: Element | undefined,
  { isInFlow, isOneOfSeveral }: Record<string, boolean>,
): [string, string[]][] {
  function applies(name: string): boolean {
    if (isOneOfSeveral && INDIVIDUAL.includes(name)) return false;
    if (name === "background_color" && element?.type === "text")
      return Boolean(element.background ?? (element.background_color && !element.word_animation));
    if (name === "scale") return (element?.scale ?? element?.keyframes?.scale) !== undefined;
    if (name === "source_url") return !element?.speech;
    return IF_SET.includes(name) ? element?.[name] !== undefined : !(isInFlow && ["x", "y"].includes(name));
  }
  return Object.entries(SECTIONS[kindOf(element)] ?? {}).map(([title, names]) => [
    title,
    names.split(" ").filter(applies),
  ]);
}

/** A style removes what the others set. */
const BARE: Values = Object.fromEntries(
  "background background_color background_opacity background_style x_padding y_padding stroke stroke_color stroke_width shadow"
    .split(" ")
    .map((name) => [name, undefined]),
);
const OUTLINE = { ...BARE, stroke_color: "#000000", stroke_width: 0.08 };
const LABEL = {
  ...BARE,
  background: true,
  background_color: "#16161d",
  text_color: "#ffffff",
  x_padding: "2vmin",
  y_padding: "1vmin",
};

export const STYLES: Record<string, Record<string, Values>> = {
  text: { Plain: BARE, Shadow: { ...BARE, shadow: true }, Outline: OUTLINE, Label: LABEL },
  captions: {
    Outline: { ...OUTLINE, word_animation: undefined },
    Highlight: { ...OUTLINE, word_animation: { style: "color" } },
    Marker: { ...OUTLINE, word_animation: { style: "box" } },
    Pop: { ...OUTLINE, word_animation: { style: "scale_pop" } },
    Glow: { ...BARE, stroke_width: 0, shadow: true, word_animation: { style: "glow" } },
    Label: { ...LABEL, stroke_width: 0, background_opacity: 75, word_animation: undefined },
  },
};
