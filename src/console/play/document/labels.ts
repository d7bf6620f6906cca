/** Labels for the names of fields and variables. */

const ACRONYM =
  /\b(av1|crf|crt|csv|cta|fps|gif|hdr|hsl|id|jpg|lut|m4a|mov|mp[34]|png|qr|rgb|s3|sku|srt|svg|url|vhs|vp9|vtt|wav)(s?)\b/gi;

/** `font_size` and `fontSize` are "Font size", and `lut_url` is "LUT". */
export function wordsOf(name: string): string {
  const words = name
    .replace(/(?<=[a-z])[A-Z](?=[a-z])/g, (initial) => `_${initial.toLowerCase()}`)
    .replace(/(?<=.)_url$/, "")
    .replace(/_+/g, " ")
    .trim()
    .replace(ACRONYM, (_, acronym: string, plural: string) => acronym.toUpperCase() + plural);
  return words.charAt(0).toUpperCase() + words.slice(1) || name;
}

/** What people search for in place of these names. */
const SYNONYMS = new Map([
  ["chroma_key", "green screen greenscreen"],
  ["remove_background", "cutout cut out person people matte"],
  ["cross_dissolve", "fade crossfade"],
  ["dip_to_black", "fade to black"],
  ["morph", "magic move smart animate"],
  ["mosaic", "pixelate"],
  ["border_radius", "rounded corners circle"],
  ["z_rotation", "rotate angle"],
  ["stroke_color", "outline"],
  ["saturation", "black and white grayscale greyscale"],
  ["words", "highlight keyword"],
  ["font_weight", "bold"],
  ["font_style", "italic"],
  ["tracking", "letter spacing"],
  ["leading", "line height line spacing"],
  ["if", "condition hide when empty"],
  ["opacity", "transparency"],
  ["render_scale", "resolution"],
  ["x", "aiming follow attach target"],
  ["y", "aiming follow attach target"],
  ["focus", "aiming follow camera target"],
  ["remove_background", "cut out cutout person matte"],
]);

/** Whether a search finds a field or a choice. */
export function matches(search: string, name: string, label = ""): boolean {
  return [name, wordsOf(name), label, SYNONYMS.get(name)]
    .join("\n")
    .toLowerCase()
    .includes(search.trim().toLowerCase());
}

export function listOf(items: string[]): string {
  return new Intl.ListFormat("en-GB").format(items);
}
