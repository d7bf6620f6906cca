// The reference of easing_tests.rs: `npm install d3-ease@3.0.2 && node easings.mjs > easings.tsv`.
import * as d3 from "d3-ease";

const FRAMES = 30;
const FAMILIES = {
  sine: "Sin", quad: "Quad", cubic: "Cubic", quart: "Poly", quint: "Poly",
  expo: "Exp", circ: "Circle", back: "Back", elastic: "Elastic", bounce: "Bounce",
};
const EXPONENTS = { quart: 4, quint: 5 };

for (const [family, stem] of Object.entries(FAMILIES)) {
  for (const [direction, suffix] of Object.entries({ in: "In", out: "Out", in_out: "InOut" })) {
    const base = d3[`ease${stem}${suffix}`];
    const ease = family in EXPONENTS ? base.exponent(EXPONENTS[family]) : base;
    const pixels = Array.from({ length: FRAMES + 1 }, (_, frame) => +(1000 * ease(frame / FRAMES)).toFixed(2));
    console.log([`${family}_${direction}`, ...pixels].join("\t"));
  }
}
