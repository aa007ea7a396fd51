/* What must hold after every step. Each property has a variable, whose name Spin prints when it fails. */

bit exclusion = 1;
bit no_grant_in_pause = 1;

/* A client's pause protects it only from holders whose grace is not longer than its own. So the two may overlap if the
 * client with the shorter grace has the later grant. */
bit mayOverlap;

inline noteGrant(c) {
    mayOverlap = (graceOf(c) < graceOf(1 - c))
}

/* Called when a client starts work, since every overlap begins so. */
inline checkExclusion() {
    exclusion = (clients[1 - _pid].phase != Working || isReader(0) && isReader(1) || mayOverlap)
}

/* A request of a client that is paused or unchecked makes no claim a holder. */
inline checkGrants() {
    no_grant_in_pause = (newHolders == 0 || me.isChecked && me.pauseLeft == 0)
}

inline finishStep() {
    assert(exclusion);
    assert(no_grant_in_pause);
    clearStep()
}
