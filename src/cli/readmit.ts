import { userInfo } from 'node:os';
import { openSelftestChannel } from '../../adapters/store/selftest-channel.ts';
import { People } from '../access/people.ts';
import { readConfig } from '../config/read.ts';
import type { Config } from '../config/schema.ts';
import { fail } from '../core/failure.ts';
import { REMOVAL_RECORDS } from '../core/store/kept-records.ts';
import { withBotFileOwnership } from './file-owner.ts';
import type { OptionValues } from './option-values.ts';
import { peekAtRecords } from './peek-at-records.ts';
import { print } from './print.ts';

export const runReadmit = async (words: readonly string[], options: OptionValues): Promise<void> =>
  print(await readmit(words.join(' '), readConfig(options.config, process.env, 'of the store')));

/** Only the bot writes its records and the audit, so this leaves a request for `src/requests/removals.ts`. Resolves what to print. */
export async function readmit(name: string, config: Config): Promise<string> {
  const what = 'Nobody was readmitted';
  const account = userInfo().username;
  const people = new People(config, []);
  const all = await peekAtRecords(config.store, REMOVAL_RECORDS);
  people.removed.load(all);
  const lines = people.removed.recordsOf(people.find(name, 'slack')?.id ?? name).map(({ run }) => `${run} ${account}`);
  if (lines.length === 0) {
    const next = all.length > 0 ? `bascule readmit PERSON, with one of ${all.map(({ key }) => key).join(', ')}` : '';
    fail('not-found', { what, why: name ? `${name} is not removed` : 'no person was named', next });
  }
  await withBotFileOwnership(config, what, async () => {
    const channel = openSelftestChannel(config.store, 'readmit');
    try {
      await channel.writeRequest([...lines, (await channel.readRequest()) ?? ''].join('\n'));
    } finally {
      await channel.close();
    }
  });
  return `The bot will readmit ${name} within a few seconds, or at its next start. SSH access does not come back.`;
}
