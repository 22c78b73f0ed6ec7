using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

public sealed class MemoryLimitTests
{
    private const int BytesMax = 200_000;
    private const int ValueBytes = 10_000;

    private readonly TestCluster _cluster = new(3, new RegisterOptions { CatchUpEvery = TimeSpan.FromSeconds(10) }, 1);

    [Fact]
    public void Full_registers_refuse_growth_and_do_everything_else()
    {
        Limit(1, 2, 3);
        _cluster.Change(1, "lock", "set owner");
        Fill(1);

        Assert.Equal(RegisterFailure.NoMemory, FailureOf(2, "lock", "append x"));
        Assert.Equal("owner", _cluster.Read(3, "lock"));
        Assert.Equal("other", _cluster.Change(2, "lock", "ttl 100 other"));
        _cluster.Pass(500);
        Assert.Null(_cluster.Read(1, "lock"));
        Assert.Equal("0", _cluster.Change(1, "missing", "delete"));
        _cluster.Change(3, "k0", "big 10");
        _cluster.Change(3, "k1", "delete");
        Assert.Null(FailureOf(3, "new", $"big {ValueBytes}"));
    }

    [Fact]
    public void The_host_can_add_a_register_of_its_own_to_full_registers()
    {
        Limit(1, 2, 3);
        Fill(1);
        var change = new TestChange("progress", "set 2") { IgnoresMemoryLimit = true };
        _cluster[1].Submit(change);
        _cluster.Run(() => change.HasEnded);
        Assert.Equal("2", _cluster.Read(2, "progress"));
    }

    [Fact]
    public void A_long_outcome_is_growth_because_the_register_keeps_it()
    {
        Limit(1, 2, 3);
        Fill(1);
        Assert.Null(FailureOf(1, "k0", $"big {ValueBytes}"));
        Assert.Equal(RegisterFailure.NoMemory, FailureOf(1, "k0", "append "));
    }

    [Fact]
    public void Short_changes_that_arrive_together_do_not_pass_the_limit_together()
    {
        Limit(1, 2, 3);
        _cluster.Change(1, "first", "set a");
        var changes = Enumerable.Range(0, 200).Select(i => _cluster.Begin(1, $"k{i}", $"big {ValueBytes}")).ToList();
        _cluster.Run(() => changes.TrueForAll(static change => change.HasEnded));

        Assert.True(_cluster[1].Counters.ConditionalAccepts > 1);
        Assert.InRange(changes.Count(static change => change.Failure is null), 10, (BytesMax / ValueBytes) + 1);
    }

    [Fact]
    public void The_lowest_limit_holds_for_all_members_until_its_member_is_removed()
    {
        Limit(3);
        _cluster.Kill(3);
        Fill(1);
        Assert.Equal(RegisterFailure.NoMemory, FailureOf(2, "new", "set a"));

        _cluster.ChangeMembers(1, 2, 4);
        _cluster.CompleteChange();
        Assert.Null(FailureOf(2, "new", "set a"));
    }

    [Fact]
    public void A_restarted_member_learns_the_limit_and_a_raised_limit_reaches_all()
    {
        Limit(3);
        _cluster.Kill(1);
        _cluster.Restart(1);
        _cluster.Pass(20);
        Fill(1);

        _cluster[3].BytesMax = 2 * BytesMax;
        _cluster.Pass(20);
        Assert.Null(FailureOf(1, "new", "set a"));
    }

    [Fact]
    public void A_member_above_its_limit_opens_catches_up_and_deletes()
    {
        WriteMany("before");
        _cluster.Kill(3);
        WriteMany("missed");
        _cluster.Restart(3);
        Limit(3);

        _cluster.Run(() => _cluster[3].Counters.CatchUps > 0);
        Assert.Equal(_cluster[1].Count, _cluster[3].Count);
        Assert.Equal(RegisterFailure.NoMemory, FailureOf(3, "new", "set a"));
        Assert.Equal("1", _cluster.Change(3, "missed0", "delete"));

        void WriteMany(string prefix)
        {
            for (var i = 0; i < 2 * BytesMax / ValueBytes; i++)
            {
                _cluster.Change(1, $"{prefix}{i}", $"big {ValueBytes}");
            }
        }
    }

    [Fact]
    public void A_forwarded_change_is_refused_with_its_reason_and_never_applied()
    {
        Limit(1, 2, 3);
        var done = AppendFromAllNodes().Count(static change => change.Failure is null);
        Fill(1);
        var forwarded = Forwarded();

        Assert.All(AppendFromAllNodes(), static change => Assert.Equal(RegisterFailure.NoMemory, change.Failure));
        Assert.True(Forwarded() > forwarded);
        Assert.Equal(done, _cluster.Read(2, "shared")!.Length);

        long Forwarded() => Enumerable.Range(1, 3).Sum(node => _cluster[node].Counters.Forwarded);

        List<TestChange> AppendFromAllNodes()
        {
            List<TestChange> changes = [];
            for (var i = 0; i < 30; i++)
            {
                changes.Add(_cluster.Begin(1 + (i % 3), "shared", "append x"));
                _cluster.Step();
            }
            _cluster.Run(() => changes.TrueForAll(static change => change.HasEnded));
            return changes;
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Refused_changes_of_long_keys_keep_little_memory()
    {
        Limit(1, 2, 3);
        Fill(1);
        for (var i = 0; i < 600; i++)
        {
            Assert.Equal(RegisterFailure.NoMemory, FailureOf(1, new string('k', 16_000) + i, "set a"));
        }
        Assert.All([1, 2, 3], node => Assert.InRange(_cluster[node].Bytes, 0, 5 << 20));
    }

    private void Limit(params int[] nodes)
    {
        _cluster.Pass(20);
        Array.ForEach(nodes, node => _cluster[node].BytesMax = BytesMax);
        _cluster.Pass(20);
    }

    private void Fill(int node)
    {
        RegisterFailure? failure = null;
        for (var i = 0; failure is null && i < 2 * BytesMax / ValueBytes; i++)
        {
            failure = FailureOf(node, $"k{i}", $"big {ValueBytes}");
        }
        Assert.Equal(RegisterFailure.NoMemory, failure);
        Assert.InRange(_cluster[node].CountedBytes, BytesMax, BytesMax + (2 * ValueBytes));
    }

    private RegisterFailure? FailureOf(int node, string key, string change)
    {
        var request = _cluster.Begin(node, key, change);
        _cluster.Run(() => request.HasEnded);
        return request.Failure;
    }
}
