using System.Text;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A transaction whose results come from another thread. The test decides when they are ready.</summary>
public sealed class SlowComputationTests
{
    private readonly TestCluster _cluster = new(3);

    /// <summary>A node that forwards its waiting change to a third one gets no answers from the coordinator.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    [InlineData(1, 3)]
    [InlineData(2, 1)]
    [InlineData(2, 3)]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    public void It_holds_its_own_registers_and_no_others(int coordinator, int waiting)
    {
        var request = Begin(isReadOnly: false, coordinator);
        _cluster.Change(coordinator, "other", "set x");
        var blocked = _cluster.Begin(waiting, "a", "set later");
        _cluster.Pass(2000);
        Assert.False(blocked.HasEnded);

        Assert.Equal("Done", End(request));
        _cluster.Run(() => blocked.HasEnded);
        Assert.Equal(("later", "old"), (_cluster.Read(3, "a"), _cluster.Read(3, "b")));
    }

    [Fact]
    public void A_read_keeps_its_states_and_holds_nothing()
    {
        var request = Begin(isReadOnly: true);
        _cluster.Change(2, "a", "set later");
        Assert.Equal(("Done", "old"), (End(request), request.Seen));
    }

    [Fact]
    public void It_computes_again_if_a_waiting_change_has_taken_its_registers()
    {
        var request = Begin(isReadOnly: false);
        _cluster.Change(2, "a", "set later");
        Assert.Equal(("Done", "later"), (End(request), _cluster.Read(3, "b")));
    }

    [Fact]
    public void It_commits_although_it_has_taken_longer_than_a_request_may()
    {
        var request = Begin(isReadOnly: false);
        _cluster.Pass(5000);
        _cluster.StalledDisks.UnionWith([1, 2, 3]);
        request.IsReady = true;
        _cluster.Pass(300);
        _cluster.StalledDisks.Clear();
        Assert.Equal(("Done", "old"), (End(request), _cluster.Read(3, "b")));
    }

    /// <summary>Otherwise each attempt would keep a busy register from its other clients again.</summary>
    [Fact]
    public void It_does_not_begin_again_after_the_time_of_a_request()
    {
        var request = Begin(isReadOnly: false);
        _cluster.Change(2, "a", "set later");
        _cluster.Pass(3000);
        Assert.Equal(("TooManyRequests", null), (End(request), _cluster.Read(3, "b")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void It_fails_and_writes_nothing_if_its_node_loses_its_vote(bool isReadOnly)
    {
        var request = Begin(isReadOnly);
        _cluster.ChangeMembers(2, 3);
        _cluster.Run(() => request.Result is not null);
        Assert.Equal("NotServing", End(request));
        _cluster.CompleteChange();
        _cluster.Change(2, "a", "set later");
        Assert.Equal((null, null), (_cluster.Read(3, "b"), request.Seen));
    }

    private Copy Begin(bool isReadOnly, int node = 1)
    {
        _cluster.Change(1, "a", "set old");
        var request = new Copy(isReadOnly);
        _cluster[node].Submit(request);
        _cluster.Pass(100);
        Assert.Null(request.Result);
        return request;
    }

    private string? End(Copy request)
    {
        request.IsReady = true;
        _cluster.Run(() => request.Result is not null);
        return request.Result;
    }

    /// <summary>Copies a to b.</summary>
    private sealed class Copy(bool isReadOnly) : ComputeRequest(["a"u8.ToArray(), "b"u8.ToArray()])
    {
        public bool IsReady { get; set; }

        public string? Seen { get; private set; }

        public string? Result { get; private set; }

        public override bool IsReadOnly => isReadOnly;

        public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states)
        {
            Seen = Encoding.UTF8.GetString(states[0].Payload!.Value.Span);
            return isReadOnly ? null : [default, new() { Writes = true, Payload = states[0].Payload }];
        }

        public override void Done() => Result = "Done";

        public override void Fail(RegisterFailure failure) => Result = failure.ToString();

        internal override bool IsComputing(IReadOnlyList<RegisterView> states) => !IsReady;
    }
}
