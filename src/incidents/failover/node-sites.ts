import type { Incident } from '../../core/alerts/incident.ts';
import { kindInfo } from '../../core/alerts/news-kinds.ts';
import type { CardText } from '../../core/chat/card.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { titleOf } from '../news-text.ts';

const MAX_LINES = 4;

/** Names the web sites that are down with a node. Monitoring notes them for each guest, and again when they answer. */
export function nodeSiteLines({ news, state }: Incident): readonly CardText[] {
  if (state !== 'open') return [];
  const notes = news.filter(({ kind, phase }) => phase === 'note' && kindInfo(kind).group === 'site');
  const newestByGuest = new Map(notes.map((note) => [note.guest?.vmid, note]));
  const lines = [...newestByGuest.values()].filter(({ kind }) => kind === 'site-down').map(titleOf);
  const moreCount = lines.length - MAX_LINES;
  if (moreCount <= 1) return lines;
  const more = cardText`Sites of ${moreCount} more guests are down: ${asCode('{root}system show web')}`;
  return [...lines.slice(0, MAX_LINES), more];
}
