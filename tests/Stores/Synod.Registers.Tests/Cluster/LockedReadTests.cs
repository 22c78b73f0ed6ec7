using Synod.Paxos;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A late read has needed a round, so it has locked its registers. No peer gets its commit.</summary>
public sealed class LockedReadTests
{
    private readonly TestCluster _cluster = new(3, new RegisterOptions { RequestTimeout = TimeSpan.FromSeconds(2) });
    private readonly Read _read = new();

    public LockedReadTests()
    {
        _cluster.Without(1, () => _cluster.Change(2, "locked 1", "set a"));
        _cluster.Kill(3);
        _cluster.Network.Passes = static (_, _, _) => false;
        _cluster[1].Submit(_read);
        _cluster.Pass(300);
        _cluster.Network.Passes = (_, _, packet) => !_read.HasLocked || packet.Span.IndexOf("locked"u8) < 0;
        _cluster.Run(() => _read.HasLocked);
    }

    [Fact]
    public void It_fails_as_busy_while_a_quorum_serves_others()
    {
        _cluster.Pass(7); // Otherwise the first change shares the lost packets.
        while (_read.Failure is null)
        {
            _cluster.Change(1, "other", "set a");
        }

        Assert.Equal((RegisterFailure.TooManyRequests, 0), (_read.Failure, _cluster[1].Counters.Unknown));
    }

    [Fact]
    public void It_fails_for_lack_of_a_quorum_otherwise()
    {
        _cluster.Kill(2);

        _cluster.Run(() => _read.Failure is not null);

        Assert.Equal(RegisterFailure.NoQuorum, _read.Failure);
    }

    private sealed class Read() : ComputeRequest([Value.FromText("locked 1").Bytes, Value.FromText("locked 2").Bytes])
    {
        public bool HasLocked { get; private set; }

        public RegisterFailure? Failure { get; private set; }

        public override bool IsReadOnly => true;

        public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states)
        {
            HasLocked = states.All(static state => state.NextVersion != 0);
            return null;
        }

        public override void Done() => Assert.Fail("The read has ended without a commit.");

        public override void Fail(RegisterFailure failure) => Failure = failure;
    }
}
