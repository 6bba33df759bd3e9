import type { MonitoringSetup } from '../../../src/core/commands/command.ts';
import { SYSTEM_NAMES, type SystemReport, type SystemTrouble } from '../../../src/core/systems/systems.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { type Around, noAlerts } from './call-command.ts';
import { NOW } from './fake-cluster-reader.ts';

/** What monitoring would say of the systems under the guests. */

export const report = (more: Partial<SystemReport> = {}): SystemReport => ({
  ...{ system: 'ceph', title: 'Ceph', state: 'OK, 6 disks', seenAt: NOW / 1000 - 20, troubles: [] },
  ...more,
});

export const trouble = (more: Partial<SystemTrouble> = {}): SystemTrouble => ({
  ...{ key: 'ceph/osd.1', severity: 'warning', title: 'Ceph disk DOWN: osd.1', since: NOW / 1000 - 600 },
  ...{ means: ['Some data has one copy less.'], next: { id: 'look', says: 'check the disk.', needs: [] } },
  ...more,
});

export const seeing = (reports: readonly SystemReport[] | undefined, ignored: readonly string[] = []): Around => ({
  alerts: { ...noAlerts, systems: async () => reports },
  monitoring: {
    ignored,
    every: Object.fromEntries(SYSTEM_NAMES.map((name) => [name, 60])) as MonitoringSetup['every'],
  },
});

/** The lines, rows and advice of a report as people read them. */
export const asRead = ({ lines, unknown, table, advice, ...rest }: SystemReport) => ({
  ...rest,
  lines: lines?.map(cardTextAsString),
  unknown: unknown?.map(cardTextAsString),
  table: table && { ...table, rows: table.rows.map((row) => row.map(cardTextAsString)) },
  advice: advice?.map((item) => ({ ...item, next: cardTextAsString(item.next) })),
});
