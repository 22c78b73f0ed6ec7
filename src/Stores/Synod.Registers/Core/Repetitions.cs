using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Registers.Core;

/// <summary>
/// Decides which voters get a request again. One whose copy or answer may still be in a queue does not. Each voter has
/// its own time. Otherwise the repetitions for a quick voter would postpone those for a slow one.
/// </summary>
internal sealed class Repetitions(Configuration configuration)
{
    private readonly Instant[] _repeatedAt = new Instant[configuration.Voters.Count];
    private Instant _sentAt;

    /// <summary>The receivers of a new request: all other voters.</summary>
    public MemberSet Begin(RegisterContext context)
    {
        _sentAt = context.Now;
        return context.Others;
    }

    /// <summary>When the nearest peer would have answered the request, with some time to spare.</summary>
    public Instant AnswerDue(RegisterContext context) => _sentAt + (context.NearestRoundTrip() * 1.5);

    /// <summary>The receivers of a repetition, whose timer has run out.</summary>
    public MemberSet Repeat(RegisterContext context, PeerLane lane = PeerLane.Data)
    {
        var due = MemberSet.Empty;
        for (var place = 0; place < _repeatedAt.Length; place++)
        {
            var delay = context.Links.DelayOf(configuration.Voters[place], lane).BeforeRepeat;
            var waited = context.Now - (_repeatedAt[place] > _sentAt ? _repeatedAt[place] : _sentAt);
            if (delay == TimeSpan.Zero || waited >= context.Options.ResendAfter + delay)
            {
                (due, _repeatedAt[place]) = (due.With(place), context.Now);
            }
        }
        return due.Intersect(context.Others);
    }
}
