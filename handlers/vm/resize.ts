import { resizeVm } from '../guest/resize/command.ts';

export const vmResize = resizeVm;
