import { withRecoveryOnSpare } from '../guest/recover/on-spare/command.ts';
import { recoverWithWayBack } from '../guest/recover/with-way-back.ts';

export const vmRecover = withRecoveryOnSpare(recoverWithWayBack('qemu'));
