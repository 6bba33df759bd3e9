import type { News } from '../../../core/news.ts';
import { duration } from '../../../core/text/format.ts';
import { guestNames } from '../guest-names.ts';
import { noteEndangered } from '../ha/aftermath.ts';
import type { NodeMemory, NodeTrouble, Saying } from '../ha/memory.ts';
import { forgetCut, isCutOff } from './evidence.ts';
import { plain, sayTrouble } from './news.ts';

/** What is said of a node that is there again. */

/** Whether a guest of that node is still down because its failover failed. */
export function hasFailed({ memory }: Saying, name: string): boolean {
  return Object.values(memory.services).some(
    ({ move, request = '' }) =>
      move?.failed && move.from === name && move.endedAt === undefined && !/^(stopped|ignored)$/.test(request),
  );
}

/** A lost or shut down node is there again; said once more when the last of its guests runs that HA gave up. */
export function sayBack(
  saying: Saying,
  name: string,
  node: NodeMemory,
  trouble: NodeTrouble,
  failed = hasFailed(saying, name),
): void {
  const at = trouble === node.unsolved ? node.backAt! : saying.at;
  const { startedAt, kind, confirmed, moved } = trouble;
  const brief = kind === 'node-lost' && !confirmed && moved === 0;
  if (trouble.said === undefined && !brief) sayTrouble(saying, name, node, trouble);
  noteEndangered(saying, name, trouble.rescue);
  const away = `${trouble.isFoundLate ? 'at most ' : ''}${duration(at - startedAt)}`;
  const ran = kind === 'node-lost' && moved === 0 && !node.cutSilent && isCutOff(node, at);
  saying.say({
    kind: brief ? 'node-unreachable-brief' : 'node-back',
    severity: brief ? 'warning' : 'info',
    incident: `node/${name}`,
    phase: failed ? 'goes-on' : 'ends',
    ...(!failed && trouble.givenUp?.length ? { unseen: true } : {}),
    node: name,
    at,
    startedAt,
    endedAt: at,
    text: brief
      ? `${name} answers again, after at most ${away}; nothing was moved`
      : ran
        ? `${name} has quorum again, after ${away}; it ran all the time`
        : `${name} is back, after ${away}`,
    facts: {
      ...(brief ? { instead: ['node-lost'] satisfies News['kind'][] } : {}),
      ...(trouble.rescue.length ? { rescue: trouble.rescue } : {}),
      ...(saying.memory.aftermath?.[name] ? { followed: true } : {}),
      ...(failed || ran ? { stillDown: [] } : {}),
      ...(failed ? { up: at } : {}),
    },
  });
  if (trouble !== node.unsolved) end(node, at);
  if (failed) node.unsolved = trouble;
  else delete node.unsolved;
}

/** The end of a reboot or a maintenance. */
export function leave(
  saying: Saying,
  name: string,
  node: NodeMemory,
  kind: 'node-reboot' | 'node-back-from-maintenance',
): void {
  const { at } = saying;
  const trouble = node.open!;
  const { startedAt } = trouble;
  if (kind === 'node-back-from-maintenance') {
    end(node, at);
    // A slow client sees them home in the same look.
    node.movedBack ??= {};
    sayMovedBack(saying, name, node);
    return;
  }
  saying.say({
    kind,
    severity: 'notice',
    incident: `node/${name}`,
    phase: 'ends',
    node: name,
    at,
    startedAt,
    endedAt: at,
    guests: trouble.guests,
    text: `${name} has rebooted, in ${duration(at - startedAt)}`,
    facts: {
      movedGuests: [],
      ...(saying.memory.aftermath?.[name] ? { followed: true } : {}),
      ...(trouble.instead ? { instead: trouble.instead } : {}),
    },
  });
  end(node, at);
}

/** Back from maintenance, and which of its guests are home again. */
export function sayMovedBack(saying: Saying, name: string, node: NodeMemory): void {
  const home = Object.values(node.movedBack ?? {});
  saying.say({
    kind: 'node-back-from-maintenance',
    severity: 'info',
    incident: `node/${name}`,
    phase: 'ends',
    node: name,
    at: node.backAt ?? saying.at,
    text: [`${name} is back from maintenance`, ...(home.length ? [`Moved back: ${guestNames(home)}`] : [])].join('\n'),
    facts: { movedBack: plain(home) },
  });
}

function end(node: NodeMemory, at: number): void {
  delete node.open;
  forgetCut(node);
  node.backAt = at;
}
