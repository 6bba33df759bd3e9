import { existsSync } from 'node:fs';
import { examinePeople } from '../../access/departed-people.ts';
import { People } from '../../access/people.ts';
import type { Config } from '../../config/schema.ts';
import { systemClock } from '../../core/clock.ts';
import { makeLog } from '../../core/log.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { REMOVAL_RECORDS } from '../../core/store/kept-records.ts';
import { cardTextAsString, withRoot } from '../../core/text/card-text.ts';
import { NO_SUCH_TABLE, peekAtRecords } from '../peek-at-records.ts';
import { openChats } from '../start.ts';

/** Lists people who have left but keep access. Before the first start nobody has any. */
export async function departureFindings(config: Config): Promise<DoctorFinding[]> {
  const { store } = config;
  if ('file' in store && !existsSync(store.file)) return [];
  const chats = await openChats(config, makeLog('silent'));
  const about = 'people who have left';
  try {
    const kept = { entries: (kind: string) => peekAtRecords(store, kind) };
    const people = new People(config, chats);
    people.removed.load(await kept.entries(REMOVAL_RECORDS));
    const found = await examinePeople({ config, chats, kept, people, clock: systemClock });
    const byReason = new Map(found.filter(({ state }) => state === 'unknown').map((one) => [one.says, one]));
    const warnings = found.filter(({ state }) => state === 'warning');
    return [
      ...warnings.map((one) => ({ ...one, remedy: withRoot(cardTextAsString(one.remedy ?? ''), 'the chat command ') })),
      ...byReason.values(),
    ];
  } catch (error) {
    const { code = String(error) } = error as NodeJS.ErrnoException;
    if (code === NO_SUCH_TABLE) return [];
    return [{ about, state: 'unknown', says: `the grants were not read: ${code}`, remedy: 'fix the store first' }];
  } finally {
    await Promise.all(chats.map((chat) => chat.stop()));
  }
}
