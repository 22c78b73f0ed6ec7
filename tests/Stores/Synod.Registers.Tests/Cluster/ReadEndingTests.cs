using Synod.Paxos;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A read and a scan of node 1, whose questions are lost at first.</summary>
public sealed class ReadEndingTests
{
    private const int TimeoutMilliseconds = 1000;

    private readonly TestCluster _cluster =
        new(3, new RegisterOptions { RequestTimeout = TimeSpan.FromMilliseconds(TimeoutMilliseconds) });

    private readonly TestRead _read = new("key");
    private readonly TestScan _scan = new("", "", 10);

    public ReadEndingTests()
    {
        _cluster.Change(1, "key", "set a");
        _cluster.Pass(5);
        _cluster.Network.Passes = static (from, _, _) => from != new NodeId(1);
        _cluster[1].Submit(_read);
        _cluster[1].Submit(_scan);
        _cluster.Pass(10);
    }

    [Fact]
    public void Lost_questions_are_repeated()
    {
        _cluster.Network.Passes = static (_, _, _) => true;

        AssertAnswered();
        Assert.Equal((1, 0), (_cluster[1].Counters.Reads, _cluster[1].Counters.ReadsWrittenBack));
    }

    [Fact]
    public void They_begin_again_after_a_change_of_members()
    {
        _cluster.ChangeMembers(1, 2);
        _cluster.Network.Passes = static (_, _, _) => true;

        AssertAnswered();
    }

    [Fact]
    public void They_fail_after_their_time_and_not_before()
    {
        _cluster.Pass(TimeoutMilliseconds - 20);
        Assert.False(_read.HasEnded || _scan.HasEnded);

        _cluster.Pass(300);

        Assert.Equal((RegisterFailure.NoQuorum, RegisterFailure.NoQuorum), (_read.Failure, _scan.Failure));
        Assert.Equal((2, 0), (_cluster[1].Counters.Failed, _cluster[1].RequestsInProgress));
    }

    [Fact]
    public void They_fail_when_the_node_stops()
    {
        _cluster[1].Stop();
        _cluster.Step();

        Assert.Equal((RegisterFailure.NotServing, RegisterFailure.NotServing), (_read.Failure, _scan.Failure));
    }

    private void AssertAnswered()
    {
        _cluster.Run(() => _read.HasEnded && _scan.HasEnded, TimeoutMilliseconds);
        Assert.Equal(("a", "key"), (_read.Text, _scan.Keys?.Single()));
    }
}
