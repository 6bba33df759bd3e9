import { z } from 'zod';

/** The script that `backup test` runs in its copy, and how its report is read. */

/** Only a guest's owners know when their application works. Their own check must exit with 0 within two minutes. */
const OWN_CHECK = '/etc/bascule/backup-check';

/** Nodes may allow the script by its SHA-256, so neither it nor these lines of its report can change. */
const UNIT_FAILED = 'Service FAILED in the copy: ';
const OTHER_FAILURES = {
  postgres: 'PostgreSQL does NOT answer in the copy',
  mysql: 'MySQL or MariaDB does NOT answer in the copy',
  own: `Its own check FAILED in the copy: ${OWN_CHECK}`,
};

/**
 * Waits until the system is up. Fails when a service has, when a database does not answer, or when the guest's own check
 * says so. Services that wait for a network must fail in a copy that has none.
 */
export const BACKUP_CHECK_SCRIPT = `#!/bin/sh
bad=
fails() { bad=1 && printf '%s\\n' "$1" >&2 ; }
answers() { timeout 60 sh -c 'until "$@" > /dev/null 2>&1 ; do sleep 1 ; done' sh "$@" ; }
runs() { command -v "$1" > /dev/null && systemctl is-active --quiet "$2" 2> /dev/null ; }
command -v systemctl > /dev/null && timeout 300 systemctl is-system-running --wait > /dev/null
for unit in $(systemctl list-units --failed --plain --no-legend 2> /dev/null | grep -v -e wait-online -e networking | cut -d ' ' -f 1)
do fails "${UNIT_FAILED}$unit"
done
if runs pg_isready postgresql
then answers pg_isready || fails '${OTHER_FAILURES.postgres}'
fi
if runs mysqladmin mariadb || runs mysqladmin mysql
then answers mysqladmin ping || fails '${OTHER_FAILURES.mysql}'
fi
if [ -x ${OWN_CHECK} ]
then timeout 120 ${OWN_CHECK} >&2 || fails '${OTHER_FAILURES.own}'
fi
[ -z "$bad" ]
`;

/** Lists the units that the script has found failed. The list is empty if anything else has failed as well. */
export function unitsIfOnlyTheyFailed(report: string): string[] {
  if (Object.values(OTHER_FAILURES).some((line) => report.includes(line))) return [];
  return report
    .split('\n')
    .filter((line) => line.startsWith(UNIT_FAILED))
    .map((line) => line.slice(UNIT_FAILED.length));
}

/** Names what the script has found failed, other than units. */
export const otherFailuresIn = (report: readonly string[]): string[] =>
  [
    [OTHER_FAILURES.postgres, 'PostgreSQL'],
    [OTHER_FAILURES.mysql, 'MySQL or MariaDB'],
    [OTHER_FAILURES.own, OWN_CHECK],
  ].flatMap(([line = '', name = '']) => (report.some((one) => one.includes(line)) ? [name] : []));

const names = z.array(z.string()).optional();
const resultSchema = z.object({
  exit: z
    .number()
    .nullish()
    .transform((code) => code ?? undefined),
  output: names,
  failedUnits: names,
  /** Of the failed units, those that run in the original, and those that could not be compared with it. */
  onlyInCopy: names,
  uncompared: names,
  /** Those that mount what the test has taken away. */
  mounts: names,
});

export const checkResultOf = (stepResult: unknown): Partial<z.output<typeof resultSchema>> =>
  resultSchema.safeParse(stepResult).data ?? {};

export const failedUnitsIn = (stepResult: unknown): readonly string[] => checkResultOf(stepResult).failedUnits ?? [];

/** The copy of a test is gone when people read of its failure. */
export const howToInspectBackup = (vmid: number): string =>
  `to look inside, restore a copy that stays: {root}ct restore vmid:${vmid} start:yes`;

/** It is false for a copy without systemd, and for a result that was only recovered after a lost answer. */
export const wereUnitsListed = (stepResult: unknown): boolean => checkResultOf(stepResult).failedUnits !== undefined;
