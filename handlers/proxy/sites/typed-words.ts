import type { TakenWords } from '../../../src/core/command.ts';
import { siteNamesOption } from '../../options/index.ts';

/** People write the names of a site with blanks between them, as nginx does, and its target as `10.9.0.5:5000`. */

type Named = Readonly<Record<string, string>>;

/** `vm:200` is a guest as HA writes it. Behind `https://` the site wants TLS, which only its template can give. */
const HOST_AND_PORT = /^(?:http:\/\/)?(?!(?:ct|vm|lxc|qemu):)([^\s:/]+):(\d+)\/?$/i;
const NUMBER = /^\d+$/;

const areSiteNames = (word: string): boolean => siteNamesOption.schema.safeParse(`example.org,${word}`).success;

/** Takes the words that their order alone would give to the wrong option. */
export function takeSiteWords(words: readonly string[], named: Named): TakenWords {
  const options = { ...named };
  const taken: number[] = [];
  const nameCount = countSiteNames(words, named);
  const names = [named['domain'], ...words.slice(0, nameCount)].filter((name) => name !== undefined);
  if (names.length > 1) {
    options['domain'] = names.join(' ');
    for (let index = 0; index < nameCount; index += 1) taken.push(index);
  }
  if (named['port'] !== undefined) return { options, taken };

  for (const option of ['vmid', 'address']) {
    const [, host, port] = HOST_AND_PORT.exec(named[option] ?? '') ?? [];
    if (host !== undefined && port !== undefined) return { options: { ...options, [option]: host, port }, taken };
  }
  const rest = words.slice(nameCount);
  const last = rest.at(-1) ?? '';
  const [, host, port] = HOST_AND_PORT.exec(last) ?? [];
  // In `wiki.example.org:8080` alone, the port is a mistake in the domain.
  if (host !== undefined && port !== undefined && names.length > 0 && named['vmid'] === undefined) {
    const fillers = rest.length === 2 && /^(?:to|at|on)$/i.test(rest[0] ?? '') ? [nameCount] : [];
    return { options: { ...options, vmid: host, port }, taken: [...taken, ...fillers, words.length - 1] };
  }
  if (named['address'] !== undefined && rest.length === 1 && NUMBER.test(last))
    return { options: { ...options, port: last }, taken: [...taken, words.length - 1] };
  return { options, taken };
}

/** The name of a guest may have dots too. So the last such word is the guest, unless something else is. */
function countSiteNames(words: readonly string[], named: Named): number {
  const firstOther = words.findIndex((word) => !areSiteNames(word));
  const count = firstOther < 0 ? words.length : firstOther;
  const rest = words.slice(count);
  const isPortAlone = named['port'] === undefined && rest.length === 1 && NUMBER.test(rest[0] ?? '');
  const hasTarget = named['vmid'] !== undefined || named['address'] !== undefined || (rest.length > 0 && !isPortAlone);
  const isFirstName = count === 1 && named['domain'] === undefined;
  const followsComma = (words[count - 2] ?? named['domain'] ?? '').endsWith(',');
  if (hasTarget || isFirstName || followsComma) return count;
  return Math.max(0, count - 1);
}
