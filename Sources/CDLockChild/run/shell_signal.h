#ifndef DLOCK_SHELL_SIGNAL_H
#define DLOCK_SHELL_SIGNAL_H

#include "view.h"

// Chooses the signal that ends a shell when the lock of `dlock hold` is lost. TERM is not enough: a shell that
// disregards it would start its next step as soon as the current one has ended, and so work without the lock.
//
//     shell                                                                           first signal
//     one that dies of TERM, or a script with a trap for it                           TERM
//     one that ignores TERM: an interactive shell, or a script after `trap '' TERM`   HUP
//     one with job control or `-i` that catches TERM, and does not simply die of HUP  HUP
//     one that would get HUP, but ignores it, as under `nohup`                        KILL, at once
//
// When an interactive shell ends, its steps usually get HUP too, from that shell or from the kernel. That can skip a
// script's trap for TERM, or run a trap for both signals twice. If the prompt lacks the descriptor, they get only TERM.
// The terminal's unread input stays, for a shell that survives.

/// TERM, or HUP if the shell would disregard TERM, or KILL if it ignores HUP too. Async-signal-safe.
int dlock_shell_signal(const struct process_view *shell);

#endif
