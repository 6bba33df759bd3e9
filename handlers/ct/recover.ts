import { recoverWithWayBack } from '../guest/recover/with-way-back.ts';

export const ctRecover = recoverWithWayBack('lxc');
