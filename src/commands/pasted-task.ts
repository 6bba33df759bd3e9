import { vmidOfTask } from '../core/cluster/tasks.ts';
import { fail } from '../core/failure.ts';
import { findPastedUpid, handleOfTask } from '../core/pve/task-handle.ts';
import { readUpid } from '../core/pve/upid.ts';
import { asCode, cardText } from '../core/text/card-text.ts';

/** People paste the id of a Proxmox task where it does not belong. Throws Failed with the way on if the text has one. */
export function assertNoPastedTask(text: string, root: string): void {
  if (!/UPID:[^\s"'`“”]/.test(text)) return;
  const upid = findPastedUpid(text);
  const task = readUpid(upid);
  if (upid === undefined || !task) {
    fail('bad-input', {
      what: 'Not run: that is a part of the id of a Proxmox task',
      why: 'A whole one ends with who started the task, such as root@pam:',
      next: cardText`find it with ${asCode(`${root}task list`)}`,
    });
  }
  const subject = vmidOfTask(task) === undefined ? task.type : `${task.type} of ${task.id}`;
  fail('bad-input', {
    what: 'Not run: that is the id of a Proxmox task',
    why: `It is ${subject} on ${task.node}, started by ${task.who}.`,
    next: asCode(`${root}task show id:${handleOfTask({ upid, start: task.start })}`),
  });
}
