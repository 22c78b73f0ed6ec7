using Synod.Engine.Requests;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Requests;

namespace Synod.Engine.Tests;

/// <summary>A renewal of one lease, and what its holder was told.</summary>
internal sealed class RecordedRenewal(long id) : LeaseRequest([id], renews: true)
{
    public Endings Ended { get; } = new();

    /// <summary>The state of the answer; null without one.</summary>
    public LeaseState? State { get; private set; }

    /// <summary>The seconds that the holder may count on.</summary>
    public long Seconds { get; private set; }

    public override void Answered(long revision, IReadOnlyList<LeaseAnswer> leases, TimeSpan age)
    {
        State = leases[0].State;
        Seconds = leases[0].SecondsLeft(age);
        Ended.Add(null);
    }

    public override void Fail(Failure failure) => Ended.Add(failure);
}
