import { DateTime } from 'luxon';
import { DAY, HOUR, toMs } from '../../src/core/basics/time-units.ts';
import type { NodeLog, NodeLogFilter } from '../../src/core/cluster/node-log.ts';
import { NodeZoneAnswer } from '../../src/core/pve/answers/for-commands.ts';
import { apiReads } from '../../src/core/pve/api-reads.ts';
import { formatIsoDateTime } from '../../src/core/text/format.ts';
import type { ReadOnlyClient } from './client.ts';
import { fetchAnswer } from './fetch-answer.ts';
import { fetchLogPage } from './task-history.ts';

/** A boot writes a few thousand lines, and those before it must still be among these. */
const MAX_LINES = 10_000;

/**
 * Reads the end of a period, by default the last 24 hours. The token needs Sys.Syslog. Proxmox counts lines from the
 * start of the period, so only its first answer tells where the end is.
 */
export async function fetchNodeLog(client: ReadOnlyClient, node: string, filter: NodeLogFilter): Promise<NodeLog> {
  const { time, timezone: zone } = await fetchAnswer(client, apiReads.nodeTime(node), NodeZoneAnswer);
  const { unit, until = toMs(time), since = until - toMs(DAY) } = filter;
  const period = { since: localTime(since, zone, -HOUR), until: localTime(until, zone, HOUR) };
  const query = { ...period, ...(unit && { service: unit }), limit: MAX_LINES };
  const fetchFrom = (start: number) => fetchLogPage(client, apiReads.nodeLog(node, { ...query, start }));
  const first = await fetchFrom(0);
  const { page, total } = first.total > MAX_LINES ? await fetchFrom(first.total - MAX_LINES) : first;
  return { lines: page.filter((line) => !/^(no content|-- No entries --)$/.test(line)), total, zone, since, until };
}

/** Proxmox takes no offset. So where the clocks go back and a time occurs twice, the period is widened. */
function localTime(at: number, zone: string, widening: number): string {
  const occursTwice = DateTime.fromMillis(at, { zone }).getPossibleOffsets().length > 1;
  const local = DateTime.fromMillis(at, { zone }).setZone('utc', { keepLocalTime: true });
  return formatIsoDateTime(local.toMillis() + (occursTwice ? toMs(widening) : 0), 'utc');
}
