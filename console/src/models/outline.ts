export interface OutlineEntry {
  readonly name: string;
  /** The offset of the name in the text. */
  readonly offset: number;
}

const rest = String.raw`"(?:\\.|[^"\n])*"?|#.*|\btype\s+(?=([A-Za-z_]\w*))|@model\b`;
const skippingBlocks = new RegExp(String.raw`"""(?:\\"""|[^])*?"""|${rest}`, 'g');
const ignoringBlocks = new RegExp(`"""|${rest}`, 'g');

/** Lists the models of a schema. It pairs no brackets, so that an error hides none of the models after it. */
export function outlineOf(sdl: string): readonly OutlineEntry[] {
  // While a block string lacks its end, nothing tells which text is inside one.
  const isBalanced = sdl.split(/(?<!\\)"""/).length % 2 === 1;
  const models: OutlineEntry[] = [];
  let type: OutlineEntry | undefined;
  for (const { 0: text, 1: name, index } of sdl.matchAll(
    isBalanced ? skippingBlocks : ignoringBlocks,
  )) {
    if (name !== undefined) type = { name, offset: index + text.length };
    else if (text === '@model' && type && models.at(-1) !== type) models.push(type);
  }
  return models;
}
