import type { Observation } from '../../../../../src/core/alerts/news.ts';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import { DetectorDriver } from '../../detector-driver.ts';
import { T0 } from '../../timeline.ts';
import { headOf, notifying } from '../notifying-titles.ts';

/** Made from pve-storage's Diskmanage.pm, the columns of a node's rrddata, and the kernel's list of transaction groups. */

export class DrivesDriver {
  readonly watch = new DetectorDriver();
  at = T0;

  /** What is posted of these answers, `after` seconds later. A number is the status of no answer. */
  answers(after: number, answers: Record<string, unknown>): string[] {
    this.at += after;
    const news = Object.entries(answers).flatMap(([path, said]) => {
      const endpoint = /^(\/|ssh:)/.test(path) ? path : `/nodes/ovh1/${path}`;
      const how: Partial<Observation> = typeof said === 'number' ? { status: said, data: undefined } : {};
      return this.watch.sees(endpoint, said, this.at, how);
    });
    return [...news, ...this.watch.waits(this.at)].filter(({ kind }) => /^(drive|zfs)-/.test(kind)).map(headOf);
  }
}

export const ssd = (more: object = {}) => ({
  devpath: '/dev/sda',
  type: 'ssd',
  serial: 'S1',
  health: 'PASSED',
  ...more,
});

export function daily(...days: Record<string, unknown>[]): string[] {
  const node = new DrivesDriver();
  return days.flatMap((answers) => node.answers(DAY, answers));
}

/** The figures in the titles of what notifies. */
export function notified(days: Record<string, unknown>[]): string[] {
  const node = new DrivesDriver();
  for (const answers of days) node.answers(DAY, answers);
  return notifying(node.watch.news).map((title) => title.split(', ')[1]!);
}

export const lists = (...days: unknown[]) => daily(...days.map((day) => ({ 'disks/list': day })));
