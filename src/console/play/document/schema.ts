/** The server's JSON Schema of a composition. */

export interface Schema {
  $ref?: string;
  $defs?: Record<string, Schema>;
  anyOf?: Schema[];
  oneOf?: Schema[];
  items?: Schema;
  /** What an array item is, unless it has `use`. */
  else?: Schema;
  properties?: Record<string, Schema>;
  additionalProperties?: Schema | boolean;
  required?: string[];
  minItems?: number;
  maxItems?: number;
  exclusiveMinimum?: number;
  enum?: unknown[];
  const?: string;
  type?: string | string[];
  format?: string;
  pattern?: string;
  minimum?: number;
  maximum?: number;
  maxLength?: number;
  default?: unknown;
  "x-unsupported"?: true | unknown[];
  description?: string;
}

/** The alternatives of a schema, with references resolved. */
export function variantsOf(root: Schema, schema?: Schema): Schema[] {
  if (schema?.else?.$ref) return variantsOf(root, schema.else);
  if (schema?.$ref) return variantsOf(root, root.$defs?.[schema.$ref.replace("#/$defs/", "")]);
  return schema ? ((schema.anyOf ?? schema.oneOf)?.flatMap((one) => variantsOf(root, one)) ?? [schema]) : [];
}
