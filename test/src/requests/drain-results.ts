import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { StoredStep } from '../../../src/core/store/store.ts';
import type { hasResultEnded } from '../../../src/requests/cards/ended-results.ts';
import { row } from '../runs/scripted.ts';
import { sample } from './samples.ts';

/** The result of a drain says that a node may go off. A return ends that, and a later check may find it untrue. */

export const about = (id: string, kind: 'node' | 'guest' = 'node') => ({ target: { kind, id, name: id } });
export const drain = (more: Partial<RequestRecord> = {}) =>
  sample({ id: 'drain', command: 'node drain', state: 'done', createdAt: 10, endedAt: 100, ...more }, about('ovh1'));
export const back = (more: Partial<RequestRecord> = {}, plan = about('ovh1')) =>
  sample({ id: 'return', command: 'node return', state: 'running', startedAt: 100, ...more }, plan);

export function partsWith(requests: RequestRecord[], steps: StoredStep[] = [row(0)], recheck?: object) {
  const settings = new Map<string, string>();
  const store = {
    requests: async ({ states, commands }: { states?: string[]; commands?: string[] }) =>
      requests.filter(
        ({ state, command }) => (states?.includes(state) ?? true) && (commands?.includes(command) ?? true),
      ),
    request: async (id: string) => requests.find((request) => request.id === id),
    steps: async () => steps,
    message: async (key: string) =>
      ({
        'card/drain': { card: { actions: [{ ref: 'a' }, { ref: 'b' }] } },
        'card/return': { card: { actions: [{ ref: 'b' }] } },
        'card/bare': { card: {} },
      })[key],
    setting: async (key: string) => settings.get(key),
    saveSetting: async (key: string, value: string) => void settings.set(key, value),
    keptRecords: async () => [{ run: 'gone' }, { run: 'drain' }],
  };
  const commands = {
    'node list': {},
    'node drain': { plan() {}, endedBy: 'node return', recheck },
    'node return': { plan() {} },
  };
  return { store, registry: { commands: new Map(Object.entries(commands)) } } as unknown as Parameters<
    typeof hasResultEnded
  >[1];
}

export const lapse = (...reasons: string[]) => ({
  reasons,
  card: { title: reasons.join(), tone: 'bad' as const },
  resolved: 'true again',
});
