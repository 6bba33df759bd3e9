import type { Plan } from '../plans/plan.ts';
import { quoteForShell } from '../text/shell-word.ts';

/**
 * syncoid and pve-zsync receive with `-F`, which rolls their target back. Nothing tells the bot which job sends a copy,
 * and it may run on either machine. Root types these lines to stop it.
 */

export const LIST_SENDING_JOBS = `grep -rsE '^[^#]*(syncoid|zsync|zrepl|zfs +(send|rec))' /etc/cron* /var/spool/cron /etc/systemd/system`;

const HOLD = 'against-sender';

/** No receive can go back behind a snapshot that is held, and nothing can destroy its data set. */
export function holdLine(dataset: string): string {
  const snapshot = quoteForShell(`${dataset}@${HOLD}`);
  return `zfs snapshot ${snapshot} && zfs hold ${HOLD} ${snapshot}`;
}

export const HOW_TO_RELEASE = `zfs release ${HOLD} DATASET@${HOLD}`;

/** They need only the machine that has the copies. `home` is the node that had the guests, if it may be named. */
export function linesToStopSender(home: string | undefined, datasets: readonly string[]): readonly string[] {
  const keys = '/root/.ssh/authorized_keys';
  const ofKey = home
    ? [
        `# If ${home} pushes: this disables its SSH key. If that has another name, put # before it yourself.`,
        `sed -i --follow-symlinks -E '/@${home}([.].*)?$/s/^[^#]/# &/' ${keys}`,
      ]
    : [`# If the other host pushes: put # before its SSH key in ${keys}.`];
  return [
    ...ofKey,
    '# If this machine pulls: put # before each such job that this lists, or disable its timer.',
    LIST_SENDING_JOBS,
    `# A job that is left then fails, and discards nothing. To send again, or delete a disk: ${HOW_TO_RELEASE}`,
    ...datasets.map(holdLine),
  ];
}

/** Policies ask the requester to confirm a plan with this danger, and its cards say what that means. */
export const needsSenderStopped = ({ risks }: Pick<Plan, 'risks'>): boolean =>
  risks.some(({ code }) => code === 'sender-returns');
