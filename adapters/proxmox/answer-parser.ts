import { giveWay } from '../../src/core/give-way.ts';

/** Bytes that take about half a millisecond. As text they stay below the size for which V8 maps memory of its own. */
const PIECE = 64 * 1024;
const LIST = '{"data":[';
const BETWEEN_ROWS = '},{';

const decoder = new TextDecoder();

export function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined; // 595…599 and 401 have no JSON; a 200 without it is refused by the caller
  }
}

const scratch = Buffer.allocUnsafeSlow(2 * PIECE);

/** Joined as bytes: joined texts would be copied once more on the heap. */
function inBrackets(rows: Buffer): string {
  const length = rows.length + 2;
  const list = length <= scratch.length ? scratch : Buffer.allocUnsafe(length);
  list.write('[');
  rows.copy(list, 1);
  list.write(']', length - 1);
  return list.toString('utf8', 0, length);
}

/**
 * Parses an answer while it arrives. A long list is taken some rows a turn, so that people's commands overtake it. Where
 * a row ends is guessed: a cut inside a text or an inner list leaves no valid JSON, and is tried again further on.
 */
export class AnswerParser {
  readonly #chunks: Buffer[] = [];
  #bytes = 0;
  /** Doubles with each wrong guess, so that those cost no more than one more parse. */
  #piece = PIECE;
  readonly #rows: unknown[][] = [];
  #working: Promise<void> | undefined;

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    if (this.#bytes >= this.#piece) this.#working ??= this.#work();
  }

  /** As {@link parse} of all that was added. */
  async end(): Promise<unknown> {
    await this.#working;
    const rest = decoder.decode(Buffer.concat(this.#chunks));
    if (this.#rows.length === 0) return parse(rest);
    const body = parse(LIST + rest) as { data: unknown } | undefined;
    return body && { ...body, data: ([] as unknown[]).concat(...this.#rows, body.data) };
  }

  async #work(): Promise<void> {
    while (this.#bytes >= this.#piece) {
      await giveWay();
      let [count, length] = [0, 0];
      while (length < this.#piece) length += this.#chunks[count++]!.length;
      const bytes = Buffer.concat(this.#chunks.splice(0, count));
      const taken = this.#takeRows(bytes);
      this.#chunks.unshift(bytes.subarray(taken));
      this.#bytes -= taken;
      this.#piece = taken > 0 ? PIECE : 2 * length;
    }
    this.#working = undefined;
  }

  /** How many of the bytes are done with. */
  #takeRows(bytes: Buffer): number {
    const from = this.#rows.length === 0 ? LIST.length : 0;
    const cut = bytes.lastIndexOf(BETWEEN_ROWS);
    if (cut < 0 || (from > 0 && bytes.toString('utf8', 0, from) !== LIST)) return 0;
    const rows = parse(inBrackets(bytes.subarray(from, cut + 1)));
    if (!Array.isArray(rows)) return 0;
    this.#rows.push(rows);
    return cut + 2;
  }
}
