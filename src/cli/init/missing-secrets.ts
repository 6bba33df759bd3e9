import { asText } from '../../core/json.ts';
import type { Draft, Step } from './parts.ts';

/** Secrets that the config names and that are nowhere: the config came from another machine, or `bascule.env` is gone. */

const VARIABLE = /^\s*\$\{\s*env\s*:\s*(\w+)\s*\}\s*$/i;

/** The variable that a setting of the config is taken from. */
export const variableAt = (draft: Draft, path: readonly string[]): string | undefined =>
  VARIABLE.exec(asText(draft.get(path)))?.[1];

export const isMissing = (draft: Draft, path: readonly string[]): boolean =>
  variableAt(draft, path) !== undefined && draft.reveal(draft.get(path)) === undefined;

/** Those that no other step can check: of backup servers, webhooks and the like. */
export const otherSecrets: Step = {
  name: 'secrets',
  says: 'Secrets',
  done: (draft) => missingIn(draft).length === 0,
  async run(talk, draft) {
    for (const path of missingIn(draft)) {
      const name = variableAt(draft, path)!;
      // The same variable may serve two settings.
      if (!isMissing(draft, path)) continue;
      const value = await talk.secret({
        name: name.toLowerCase().replaceAll('_', '-'),
        asks: `${name}, for ${path.join('.')}`,
        check: async (typed) => (typed.includes('\n') ? 'This has several lines. Paste only the secret.' : undefined),
      });
      draft.secret(name, value);
    }
  },
};

function missingIn(draft: Draft, path: readonly string[] = []): readonly (readonly string[])[] {
  const inner = draft.get(path);
  if (typeof inner !== 'object' || inner === null) return isMissing(draft, path) ? [path] : [];
  return Object.keys(inner).flatMap((key) => missingIn(draft, [...path, key]));
}
