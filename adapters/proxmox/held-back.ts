import { describeSubject, type HungRead, storageOfSubject } from '../../src/core/cluster/hung-reads.ts';
import { Failed, failure } from '../../src/core/failure.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { capitalize } from '../../src/core/text/format.ts';
import type { Awaited } from '../../src/core/waiting/deadline.ts';
import type { WorkerRead } from './worker-reads.ts';

/** The gate has not sent a read. */
export class HeldBack extends Failed {
  readonly unread: Awaited;
  /** What it asks about is not known to hang, but the node has no worker to spare. */
  readonly isForAnother: boolean;

  constructor(cluster: string, { node, subject }: WorkerRead, hung: HungRead, isForAnother: boolean) {
    const [asked, culprit] = [describeSubject(subject), describeSubject(hung.subject)];
    const recheck = asCode(`{root}alert recheck node:${node}`);
    super(
      failure('unavailable', {
        what: `${capitalize(asked.name)} was not read on ${node}: cluster ${cluster}`,
        why: `${capitalize(culprit.name)} does not answer on ${node}, and more questions could block logins there`,
        next: cardText`on ${node}: ${asCode(culprit.check)}; then ${recheck}`,
        sent: 'no',
      }),
    );
    const isStorage = storageOfSubject(subject) !== undefined;
    // A card goes on with ", which does not answer".
    const blame = isForAnother ? ` because of ${culprit.name}` : '';
    this.unread = isStorage
      ? { cluster, name: `${asked.name}${blame}` }
      : { cluster, node, name: `${asked.name} on ${node}${blame}` };
    this.isForAnother = isForAnother;
  }
}
