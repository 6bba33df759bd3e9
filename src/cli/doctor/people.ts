import { existsSync } from 'node:fs';
import { People } from '../../access/people.ts';
import type { Config } from '../../config/schema.ts';
import { systemClock } from '../../core/clock.ts';
import type { DoctorFinding } from '../../core/doctor-finding.ts';
import { makeLog } from '../../core/log.ts';
import { examinePeople } from '../../health/departed-people.ts';
import { withRoot } from '../../messages/command-prefix.ts';
import { peekAtRecords } from '../peek-at-records.ts';
import { openChats } from '../start.ts';

/** Lists people who have left but keep access. Before the first start nobody has any. */
export async function departureFindings(config: Config): Promise<DoctorFinding[]> {
  const { store } = config;
  if ('file' in store && !existsSync(store.file)) return [];
  const chats = await openChats(config, makeLog('silent'));
  const notChecked = (why: string): DoctorFinding => ({ about: 'people who have left', state: 'unknown', says: why });
  try {
    const kept = { entries: (kind: string) => peekAtRecords(store, kind) };
    const found = await examinePeople({ config, chats, kept, people: new People(config, chats), clock: systemClock });
    const reasons = new Set(found.filter(({ state }) => state === 'unknown').map(({ says }) => says));
    const warnings = found.filter(({ state }) => state === 'warning');
    return [
      ...warnings.map((one) => ({ ...one, remedy: withRoot(one.remedy ?? '', 'the chat command ') })),
      ...[...reasons].map(notChecked),
    ];
  } catch (error) {
    // The check of the store says what is wrong with it. A new database has no tables yet.
    return [notChecked(`the grants were not read: ${(error as NodeJS.ErrnoException).code ?? String(error)}`)];
  } finally {
    await Promise.all(chats.map((chat) => chat.stop()));
  }
}
