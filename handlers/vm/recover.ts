import { recoverWithWayBack } from '../guest/recover/with-way-back.ts';

export const vmRecover = recoverWithWayBack('qemu');
