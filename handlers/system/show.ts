import type { Card } from '../../src/core/card.ts';
import { type Alias, defineCommand, type ReadContext } from '../../src/core/command.ts';
import type { SystemName } from '../../src/core/systems.ts';
import { attempt } from '../parts/guests.ts';
import { cardOf } from './parts/card.ts';
import { SYSTEMS, system } from './parts/names.ts';
import { notLooked, standings } from './parts/standing.ts';

const habits = (name: SystemName, ...all: string[]): Alias[] => all.map((typed) => ({ typed, sets: { system: name } }));

export const systemShow = defineCommand({
  name: 'system show',
  summary: 'One system under the guests: how it is, what that means, and what to do',
  examples: ['system show ceph', 'system show network'],
  options: { system },
  positional: ['system'],
  action: 'system.show',
  aliases: [
    ...habits('ceph', 'ceph -s', 'ceph status', 'ceph health …', 'pveceph status'),
    ...habits('san', 'multipath -ll'),
    ...habits('vpn', 'wg show'),
    ...habits('storage', 'zpool status …'),
    ...habits('kubernetes', 'kubectl get nodes'),
  ],
  // It names addresses, peers and pods.
  private: true,
  risk: 'read',
  async answer({ system: name }, context) {
    const found = (await standings(context))?.filter(({ report }) => report.system === name);
    if (!found) return notLooked(context, SYSTEMS[name].title);
    if (found.length === 0) return notFound(name, context);
    const hasGuests = found.some(({ report }) => report.troubles.some(({ guests }) => guests?.all.length));
    const guests = hasGuests ? await attempt(() => context.reader.guests()) : { value: [] };
    return cardOf(found, 'value' in guests ? new Set(guests.value.map(({ vmid }) => vmid)) : undefined, context);
  },
});

function notFound(name: SystemName, { monitoring, reader, root }: ReadContext): Card {
  const { title, foundBy } = SYSTEMS[name];
  const isIgnored = monitoring?.ignored.includes(name);
  return {
    title: `${title} ${isIgnored ? 'not checked' : 'not found'}: cluster ${reader.name}`,
    tone: 'plain',
    lines: [isIgnored ? `The config has ${name} in systems.ignore.` : foundBy.replace('{root}', root)],
  };
}
