using Synod.Paxos;
using Synod.Registers.Core;

namespace Synod.Registers.Expiry;

/// <summary>
/// Names the registers whose time to live lacks a date, as those of earlier formats do. Any round adds it. The first
/// pass names only the keys that prefer this node, so that the nodes do not compete.
/// </summary>
internal sealed class DatingPass(RegisterContext context)
{
    private static readonly TimeSpan PauseBetween = TimeSpan.FromSeconds(1);

    private Queue<ExpiryClock.Entry> _left = [];
    private Instant _beginAt = context.Now;
    private bool _followsPass;

    public Instant Next => _left.Count > 0 ? context.Now
        : context.Expiries is { MayLackDates: true, Dates: not null } ? _beginAt
        : Instant.Never;

    public bool TryTake(out ExpiryClock.Entry entry)
    {
        if (_left.Count == 0 && context.Now >= Next)
        {
            Begin();
        }
        while (_left.TryDequeue(out entry!))
        {
            _beginAt = context.Now + PauseBetween;
            if (entry.LacksDate)
            {
                return true;
            }
        }
        return false;
    }

    private void Begin()
    {
        _beginAt = context.Now + PauseBetween;
        if (context.Acceptor.IsDiskFull || context.Expiries.Dates!.DateOf(TimeSpan.Zero) == 0)
        {
            return;
        }
        var undated = context.Expiries.Entries.Where(static entry => entry.LacksDate).ToList();
        _left = new(undated.Where(entry => _followsPass || context.Owners.Of(entry.Hash) == context.Self));
        _followsPass = undated.Count > 0;
        context.Expiries.MayLackDates = undated.Count > 0;
    }
}
