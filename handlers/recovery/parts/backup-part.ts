import type { BackupPlace } from '../../../src/core/cluster.ts';
import { inSlices } from '../../../src/core/slices.ts';
import { dateAndTime } from '../../../src/core/text/format.ts';
import { outsideOf } from '../../parts/outside.ts';
import { type Block, code, strong, type Text } from './document.ts';
import type { State } from './state.ts';

/** Where the backups are, what reads them, and the lines that bring a guest back from one. */
export async function backupPart(state: State): Promise<readonly Block[]> {
  const { places, placesUnread, members } = state;
  return [
    { heading: 'Backups', level: 2, sheet: true },
    ...(placesUnread ? [{ text: [strong('Where they are could not be read:'), ' ', placesUnread] }] : []),
    ...(places.length > 0
      ? [{ items: places.map(placeText) }]
      : [{ text: [strong('No storage for backups was found'), ' that the bot may see.'] }]),
    ...keys(places),
    ...elsewhere(places),
    { heading: 'Newest backups when this was written', level: 3 },
    {
      columns: ['Guest', 'Newest backup'],
      rows: await inSlices(members, (some) =>
        some.map(({ detail: { vmid, name }, backup }) => [
          `${vmid} ${name}`,
          backup ? `${dateAndTime(backup.at * 1000, state.zone)} in ${backup.storage}` : [strong('NONE found')],
        ]),
      ),
    },
    ...members.flatMap(({ detail }) =>
      outsideOf(detail, 'recovery').map((line) => ({ text: [strong(`${detail.vmid} ${detail.name}`), ` ${line}`] })),
    ),
  ];
}

function placeText({ id, type, settings, shared }: BackupPlace): Text {
  const { server, export: path, share, datastore, path: folder } = settings;
  const rest = datastore === undefined ? (path ?? share ?? folder) : `datastore ${datastore}`;
  const where = [server && `on ${server}`, rest].filter(Boolean).join(', ');
  return [
    strong(id),
    `: ${type}${where ? ` ${where}` : ''}${shared ? '' : '. Each node has its own: it is lost with the node'}.`,
  ];
}

function keys(places: readonly BackupPlace[]): readonly Block[] {
  return places
    .filter(({ encrypted }) => encrypted)
    .map(({ id }) => ({
      text: [
        strong(`The backups in ${id} are encrypted. Without their key nobody can read them.`),
        ' Every node has it in ',
        code(`/etc/pve/priv/storage/${id}.enc`),
        '. Keep a copy of that file outside the cluster, now.',
      ],
    }));
}

/** The same storage on a new Proxmox VE, for the day on which no node is left. */
function elsewhere(places: readonly BackupPlace[]): readonly Block[] {
  const remote = places.filter(({ settings }) => settings['server'] !== undefined);
  if (remote.length === 0) return [];
  return [
    { heading: 'If no node is left', level: 3 },
    {
      text: 'Install Proxmox VE on any machine and type this there. Then its page lists the backups and restores them.',
    },
    {
      lines: remote.map(({ id, type, settings, encrypted }) =>
        [
          `pvesm add ${type} ${id} --content backup`,
          ...Object.entries(settings)
            .filter(([key]) => key !== 'path')
            .map(([key, value]) => `--${key} ${word(value)}`),
          ...(type === 'pbs' || type === 'cifs' ? ['--password'] : []),
          ...(encrypted ? [`--encryption-key ${id}.enc`] : []),
        ].join(' '),
      ),
    },
  ];
}

/** For a shell. */
const word = (text: string): string => (/^[\w./:@+=,-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`);
