import type { Incident } from '../core/incident.ts';

/** The web sites that are down with a node. Monitoring notes them for each guest, and again when they answer. */
export function nodeSiteLines({ news, state }: Incident): readonly string[] {
  if (state !== 'open') return [];
  const notes = news.filter(({ kind, phase }) => phase === 'note' && kind.startsWith('site-'));
  const down = [...new Map(notes.map((one) => [one.guest?.vmid, one])).values()].filter(
    ({ kind }) => kind === 'site-down',
  );
  const left = down.length - MOST;
  const lines = down.map(({ text }) => text);
  return left > 1 ? [...lines.slice(0, MOST), `Sites of ${left} more guests are down: {root}system show web`] : lines;
}

const MOST = 4;
