import { readFileSync } from 'node:fs';
import { readUpid } from '../../../../../src/core/pve/upid.ts';
import { PlainDetectorDriver } from '../../detector-driver.ts';

export const VAULT = { via: 'pbs:vault' };
export const TASKS = '/nodes/localhost/tasks';
export const recorded = (name: string) =>
  JSON.parse(
    readFileSync(new URL(`../../../../fixtures/recordings/backup-server/${name}.json`, import.meta.url), 'utf8'),
  );

export function taskOfLog(name: string, status: string) {
  const watch = new PlainDetectorDriver();
  const { endpoint, data } = recorded(name);
  const upid = decodeURIComponent(endpoint.split('/')[4]);
  const at = readUpid(upid)!.start + 1;
  const see = () =>
    [...watch.sees(TASKS, [{ upid, status, endtime: at }], at, VAULT), ...watch.sees(endpoint, data, at, VAULT)].at(
      -1,
    )!;
  return { watch, upid, at, see };
}
