import { SecretMasker } from './mask-secrets.ts';
import { lengthBeforeEndMark, type OpenSecretBlock, secretBlockOpenedBy } from './secret-blocks.ts';

/** Masks a log that is read while it grows, so that a secret of several lines may arrive in several parts. */
export class GrowingLogMasker {
  readonly #masker = new SecretMasker();
  #openBlock: OpenSecretBlock | undefined;
  #knowsEarlierLines = false;

  /** The lines must follow those of the call before. The first ones may come from anywhere in the log. */
  maskNextLines(lines: readonly string[]): readonly string[] {
    if (lines.length === 0) return lines;
    const text = this.#maskRestOfOpenBlock(lines).join('\n');
    const mayLackHeading = !this.#knowsEarlierLines || lengthBeforeEndMark(text) > 0;
    this.#knowsEarlierLines = true;
    return (mayLackHeading ? this.#masker.maskLastLines(text) : this.#masker.mask(text)).split('\n');
  }

  /** A block that begins among these lines is only noted, since the masker sees its heading. */
  #maskRestOfOpenBlock(lines: readonly string[]): readonly string[] {
    const kept: string[] = [];
    let secretLines: string[] = [];
    const keepPlaceholder = () => {
      if (secretLines.length > 0) kept.push(this.#masker.placeholderFor(secretLines.join('\n')));
      secretLines = [];
    };
    let beganEarlier = true;
    for (const line of lines) {
      if (this.#openBlock?.endsAt(line)) this.#openBlock = undefined;
      const isInBlock = this.#openBlock?.holds(line) ?? false;
      if (isInBlock && beganEarlier) {
        secretLines.push(line);
        continue;
      }
      keepPlaceholder();
      kept.push(line);
      const opened = isInBlock ? undefined : secretBlockOpenedBy(line);
      if (opened) {
        this.#openBlock = opened;
        beganEarlier = false;
      }
    }
    keepPlaceholder();
    return kept;
  }
}
