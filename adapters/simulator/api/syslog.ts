import { toMs } from '../../../src/core/basics/time-units.ts';
import { nodeLogTime } from '../cluster/time-zone.ts';
import { utf8Bytes } from '../node-program/answer.ts';
import { hostStateOf } from '../systems/hosts.ts';
import { type ApiRoute, PagedRows, privilegeCheck, type RouteCall } from './call.ts';
import { integerParam, nodeParam, optionalParam, textParam } from './param-rules.ts';

/** Writes the node's tasks, its last boot and what a test has added, as `journalctl -o short` does. */
function readJournal({ world, node, tasks, params }: RouteCall): PagedRows {
  const { since = '', until = '9999', service, start = 0, limit } = params;
  const entries = [...tasks.of(node.name)]
    .map(({ starttime, upid }) => ({ at: toMs(starttime), unit: 'pvedaemon', text: `starting task ${upid}` }))
    .concat({ at: node.bootedAt, unit: 'systemd', text: 'Startup finished.' }, hostStateOf(world, node.name).journal)
    .map((entry) => ({ ...entry, time: nodeLogTime(world, entry.at) }))
    .filter(({ time, unit }) => time >= since && time <= until && unit === (service ?? unit))
    .sort((a, b) => a.at - b.at);
  const lines = entries.map(({ time, unit, text }) => {
    const month = new Date(`${time}Z`).toUTCString().slice(8, 11);
    return `${month} ${time.slice(8)} ${node.name} ${unit}[1]: ${utf8Bytes(text)}`;
  });
  const boot = entries.findIndex(({ at }) => at >= node.bootedAt);
  if (boot > 0) lines.splice(boot, 0, `-- Boot ${'b'.repeat(32)} --`);
  const rows = (lines.length > 0 ? lines : ['-- No entries --']).map((t, index) => ({ n: index + 1, t }));
  return new PagedRows(rows.slice(Number(start)).slice(0, Number(limit) || 50), rows.length);
}

const time = optionalParam(textParam({ pattern: /^\d{4}-\d{2}-\d{2}( \d{2}:\d{2}(:\d{2})?)?$/ }));
const count = optionalParam(integerParam(0));
const unit = optionalParam(textParam({ maxLength: 128 }));

export const syslogRoute: ApiRoute = {
  method: 'GET',
  path: '/nodes/{node}/syslog',
  rules: { node: nodeParam, since: time, until: time, start: count, limit: count, service: unit },
  run: readJournal,
  checkRights: privilegeCheck((params) => `/nodes/${params.node}`, 'Sys.Syslog'),
};
