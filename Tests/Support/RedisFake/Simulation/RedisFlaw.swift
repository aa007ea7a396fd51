@testable import RedisLocks

/// A deliberate mistake, to see that it is found.
enum RedisFlaw: String, CaseIterable {
    // MARK: Of users and their processes, see ``UserFlaw``

    /// The clocks of processes run at half speed, so that they rely on their leases for too long.
    case slowClock
    /// A holder that has lost its lock goes on as if it still held it.
    case carriesOn
    /// A lock is never released.
    case keepsForEver

    // MARK: Of stores, scripts and servers

    /// Processes hear no message of a server: a missed wake-up.
    case deaf
    /// The lease ends in the server before its deadline: the deadline is too late.
    case lateDeadline
    /// A request that is sent again does not know the lock that it was granted.
    case forgottenGrant
    /// A release removes the lock of any owner.
    case unconditionalRelease
    /// A renewal extends the lock of any owner.
    case unconditionalRenewal
    /// A renewal brings a lock back that has ended.
    case revivingRenewal
    /// A request takes the lock from any holder.
    case unconditionalAcquire
    /// A grant is answered with the token of the grant before.
    case earlyToken
    /// The token is the time, whatever the last token was.
    case forgetfulToken
    /// A heartbeat is answered as if every waiter were the holder.
    case heartbeatForOther
    /// A server says that it has removed a lock, and has not.
    case ignoredRelease
    /// A server says that a waiter has left the queue, and keeps it there.
    case ignoredWithdrawal
    /// A release frees the lock, and wakes no waiter.
    case noHandOver
    /// A release hands the lock to a waiter whose client has gone.
    case deadHandOver
    /// The queue is in no order.
    case unfairQueue
    /// The requests of a batch get the answers of each other.
    case mixedAnswers
    /// A reply gets lost, and the next one on the connection is taken for it.
    case droppedReply
    /// Replicas confirm what they do not have.
    case falseConfirmation
    /// Clients without a restart grace are expected to survive a restart without data.
    case noRestartGrace
    /// The check does not notice that the server has restarted.
    case unnoticedRestart
    /// The check does not notice that a replica has taken over.
    case unnoticedPromotion
    /// A grant does not look for evictions since the last check.
    case unnoticedEviction

    /// The troubles in which a flaw of the restart grace shows.
    var unnoticedLoss: [RedisTrouble]? {
        switch self {
        case .unnoticedRestart: [.losses]
        case .unnoticedPromotion: [.lags, .failovers]
        case .unnoticedEviction: [.evictions]
        default: nil
        }
    }

    /// The seed with which the search begins, so that it does not take long: it showed the flaw when this was written.
    /// After a change of the protocol a seed can give another run; the search then takes longer, and finds a later
    /// seed.
    var firstSeed: UInt64 {
        switch self {
        case .unconditionalRelease, .heartbeatForOther: 1
        case .lateDeadline: 2
        case .noRestartGrace: 14
        case .unnoticedRestart: 42
        case .unnoticedPromotion: 8
        case .unnoticedEviction: 16
        case .mixedAnswers: 4
        case .keepsForEver: 5
        case .slowClock: 7
        case .droppedReply: 23
        case .carriesOn: 8
        case .unconditionalAcquire: 21
        case .falseConfirmation: 23
        case .deadHandOver: 47
        case .ignoredWithdrawal, .unfairQueue: 71
        case .ignoredRelease: 41
        case .unconditionalRenewal: 290
        case .deaf: 63
        case .noHandOver: 89
        case .forgottenGrant: 78
        case .forgetfulToken: 214
        case .revivingRenewal: 72
        default: 0
        }
    }

    /// The scripts that servers run in the place of the project's, by the SHA-1 of those.
    var replacements: [String: String] {
        for (old, _) in changes {
            precondition(Script.all.contains { $0.source.contains(old) }, "\(self) changes what no script has: \(old)")
        }
        return Self.edited(changes)
    }

    /// What is written in the place of the first texts.
    private var changes: [(String, String)] {
        switch self {
        case .lateDeadline:
            [
                ("'NX', 'PX', ARGV[at])", "'NX', 'PX', digits(ARGV[at] * 0.7))"),
                (".. text, 'PX', ttl)", ".. text, 'PX', digits(ttl * 0.7))"),
                ("call('SET', lock, held, 'PX', ttl)", "call('SET', lock, held, 'PX', digits(ttl * 0.7))"),
                ("call('PEXPIRE', lock, ttl)", "call('PEXPIRE', lock, string.format('%.0f', ttl * 0.7))"),
            ]
        case .unconditionalRelease:
            [
                (
                    "kind == 'string' and string.sub(value, 1, 32) == owner then\n    if kept",
                    "kind == 'string' then\n    if kept"
                ),
                ("call('GETRANGE', KEYS[1], '0', '37') == ARGV[1]", "true"),
                ("call('GETRANGE', KEYS[at], '0', '37') == ARGV[at]", "true"),
            ]
        case .unconditionalRenewal: [("string.sub(value, 1, 32) ~= owner or is_kept(value)", "value == ''")]
        case .revivingRenewal:
            [
                (
                    "if string.sub(value, 1, 32) ~= owner or is_kept(value) then",
                    """
                    if value == '' then
                        local text = ' dlock 1700000000000000 1 1 ' .. string.rep('a', 32) .. ' 1 h l'
                        redis.call('SET', lock, owner .. text, 'PX', ttl)
                        return 1
                    elseif string.sub(value, 1, 32) ~= owner then
                    """
                )
            ]
        case .unconditionalAcquire: [("'EXISTS', lock, KEYS", "'EXISTS', KEYS"), (", 'NX', 'PX', ", ", 'PX', ")]
        case .forgottenGrant: [("local token = renewed(owner, ttl)", "local token")]
        case .earlyToken:
            [("    end\n    return token, time", "    end\n    return last > 0 and digits(last) or token, time")]
        case .forgetfulToken: [("if last >= now and", "if false and"), ("if last and not (", "if false and not (")]
        case .heartbeatForOther:
            [
                (
                    "or granted[ARGV[first]]",
                    "or granted[ARGV[first]] or kind == 'string' and string.match(value, '^%x+ %l+ (%d+)')"
                )
            ]
        case .ignoredRelease: [("redis.call('DEL', KEYS[1]) or 0", "1 or 0")]
        case .ignoredWithdrawal: [("if ahead then\n    leave(owner)\nend", "")]
        case .noHandOver:
            [
                (
                    "kind, is_stale = 'none', true\n    hand_over()",
                    "kind, is_stale = 'none', true"
                ),
                ("if head then", "if false then"),
            ]
        case .deadHandOver: [("'NUMSUB', channel)[2] ~= 0", "'NUMSUB', channel)[2] >= 0")]
        case .unfairQueue:
            [("queue, digits(queued_at), owner)", "queue, '0', owner)"), ("'NX', queued_at,", "'NX', '0',")]
        case .mixedAnswers:
            [("replies[#replies + 1] = undone[at] or done", "table.insert(replies, 1, undone[at] or done)")]
        case .unnoticedRestart: [("return { now - lost,", "return { now,")]
        case .unnoticedPromotion:
            [
                (
                    "return { now - lost,",
                    "return { (cause == 'failover' or cause == 'replacement') and now or now - lost,"
                )
            ]
        case .unnoticedEviction: [("~= checked then", "== nil then")]
        case .slowClock, .carriesOn, .keepsForEver, .deaf, .droppedReply, .falseConfirmation, .noRestartGrace: []
        }
    }

    /// The scripts with these changes, by the SHA-1 of the project's.
    static func edited(_ changes: [(String, String)]) -> [String: String] {
        var result: [String: String] = [:]
        for script in Script.all {
            var text = script.source
            for (old, new) in changes { text.replace(old, with: new) }
            if text != script.source { result[script.sha1] = text }
        }
        return result
    }
}
