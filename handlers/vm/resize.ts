import { resizeVm } from '../parts/resize/command.ts';

export const vmResize = resizeVm;
