/** Styles single words of a text, through its `words`. */
import { type Values, asText, containerAt, isObject, parse, steps } from "../document/composition";
import { withFields } from "../document/json";
import { itemsOf } from "./catalogue";

export type Emphasis = "bold" | "italic" | "underline";
export const EMPHASES: Record<string, Emphasis> = { b: "bold", i: "italic", u: "underline" };

/** Offsets in an element's text. */
export interface Range {
  from: number;
  to: number;
}

interface Word extends Range {
  word: string;
  style?: Values;
}

function split(text: unknown): Word[] {
  return [...new Intl.Segmenter(undefined, { granularity: "word" }).segment(asText(text))]
    .filter(({ isWordLike }) => isWordLike)
    .map(({ segment, index }) => ({ word: segment, from: index, to: index + segment.length }));
}

function isSame(one: Word, other?: Word): boolean {
  return one.word.toLowerCase() === other?.word.toLowerCase();
}

/** As on the server, each entry matches the next word that equals it. */
function styledWords({ text, words: entries }: Values): Word[] {
  const words = split(text);
  let offset = 0;
  for (const { word, style } of itemsOf(entries)) {
    for (const part of split(word)) {
      const match = words.find((one) => one.from >= offset && isSame(one, part));
      if (!match) continue;
      match.style = isObject(style) ? style : undefined;
      offset = match.to;
    }
  }
  return words;
}

function withWords(text: string, path: string, words: Word[]): string {
  const isStyled = ({ style = {} }: Word): boolean => Object.values(style).some(Boolean);
  // A plain word is listed if it would take the style of a later one.
  const listed = words.filter((word, index) => isSame(word, words.slice(index).find(isStyled)));
  return withFields(text, steps(path), {
    words: listed.length ? listed.map(({ word, style }) => ({ word, style })) : undefined,
  });
}

/** Drops the styles of words that the text has lost. They would stop the server's matching. */
export function withoutLostWords(before: string, text: string, path: string): string {
  const element = containerAt(parse(text), path) ?? {};
  const present = split(element.text);
  const isLost = itemsOf(element.words).some(({ word }) =>
    split(word).some((part) => !present.some((one) => isSame(one, part))),
  );
  // A placeholder may stand for any word.
  const { text: previous, words } = containerAt(parse(before), path) ?? {};
  const isLiteral = typeof previous === "string" && !JSON.stringify([previous, words]).includes("{{");
  return isLost && isLiteral ? withWords(text, path, styledWords(element)) : text;
}

/** Toggles an emphasis or sets a colour: of the words in `range`, or else of the whole text. */
export function withStyle(text: string, path: string, style: Emphasis | { color: string }, range?: Range): string {
  const element = containerAt(parse(text), path) ?? {};
  const words = styledWords(element);
  const chosen = words.filter(({ from, to }) => range && range.from < range.to && range.from < to && from < range.to);
  if (chosen.length && chosen.length < words.length) {
    const fields = isObject(style) ? style : { [style]: chosen.some((word) => !word.style?.[style]) || undefined };
    for (const word of chosen) word.style = { ...word.style, ...fields };
    return withWords(text, path, words);
  }
  const toggled = {
    bold: { font_weight: Number(element.font_weight) >= 600 ? 400 : 700 },
    italic: { font_style: element.font_style === "italic" ? undefined : "italic" },
    underline: { text_decoration: element.text_decoration === "underline" ? undefined : "underline" },
  };
  return withFields(text, steps(path), isObject(style) ? { text_color: style.color } : toggled[style]);
}
