using Synod.Paxos;
using Synod.Registers.Copies;
using Synod.Registers.Storage;

namespace Synod.Registers.Tests.Cluster;

/// <summary>
/// A restored cluster has patches, transactions, a dead node and new members in a random order. Its counts and values
/// must be those of a dictionary. All restored registers share one ballot, and one stamp of their times to live.
/// </summary>
public sealed class MixedHistoryTests
{
    private const int Keys = 60;
    private const int Nodes = 6;

    private static readonly RegisterOptions Options = new()
    {
        CatchUpEvery = TimeSpan.FromMilliseconds(300),
        RemoveAfter = TimeSpan.FromMilliseconds(20),
    };

    private readonly Dictionary<string, string> _expected = Enumerable.Range(0, Keys)
        .ToDictionary(static i => $"key{i}", static i => new string((char)('a' + (i % 26)), i % 3 == 0 ? 5000 : 5));

    private readonly List<int> _members = [1, 2, 3];
    private TestCluster _cluster = null!;
    private Random _random = null!;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 6)];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void Counts_and_values_are_right_after_each_step(int seed)
    {
        _random = new Random(seed);
        _cluster = new TestCluster(3, Options, spares: Nodes - 3, restore: Restore);
        _cluster.Network.Delay = () => _random.Next(3);
        Action[] steps = [Add, Add, Delete, AddToTwoKeys, KillOrRestart, ReplaceMember];
        for (var i = 0; i < 60; i++)
        {
            steps[_random.Next(steps.Length)]();
            Assert.Equal(_expected.Count, Count());
        }

        Assert.All(_expected, pair => Assert.Equal(pair.Value, _cluster.Read(AnyMember(), pair.Key)));
        Assert.Empty(_cluster.Network.Refusals);
    }

    private void Restore(RegisterFiles files)
    {
        foreach (var (key, text) in _expected)
        {
            var state = new RegisterView(Value.FromText(text).Bytes, 1, 0, TimeSpan.FromHours(1));
            files.Add(Value.FromText(key).Span, state);
        }
        files.Finish(round: 100);
    }

    private int AnyMember() => _members.Where(_cluster.IsRunning).MinBy(_ => _random.Next());

    private string AnyKey() => $"key{_random.Next(Keys / 4)}";

    private void Add()
    {
        var key = AnyKey();
        _cluster.Change(AnyMember(), key, "add +");
        _expected[key] = _expected.GetValueOrDefault(key) + "+";
    }

    private void Delete()
    {
        var key = AnyKey();
        _cluster.Change(AnyMember(), key, "delete");
        _expected.Remove(key);
    }

    private void AddToTwoKeys()
    {
        string[] keys = [AnyKey(), $"other{_random.Next(Keys)}"];
        var transaction = new TestChanges("add *", keys);
        _cluster[AnyMember()].Submit(transaction);
        _cluster.Run(() => transaction.HasEnded);
        Assert.Null(transaction.Failure);
        Array.ForEach(keys, key => _expected[key] = _expected.GetValueOrDefault(key) + "*");
    }

    private void KillOrRestart()
    {
        if (_members.FindAll(member => !_cluster.IsRunning(member)) is [var dead])
        {
            _cluster.Restart(dead);
        }
        else
        {
            _cluster.Kill(AnyMember());
        }
    }

    /// <summary>The next steps run while the registers move.</summary>
    private void ReplaceMember()
    {
        _cluster.CompleteChange();
        if (_members.Count == 4)
        {
            _members.Remove(_members[..^1].MinBy(_cluster.IsRunning)); // A dead member leaves first.
            _cluster.ChangeMembers([.. _members]);
        }
        else if (_members[^1] < Nodes)
        {
            for (var removed = 1; removed < _members[^1]; removed++)
            {
                if (_cluster.IsRunning(removed) && !_members.Contains(removed))
                {
                    _cluster.Kill(removed);
                }
            }
            _members.Add(_members[^1] + 1);
            _cluster.ChangeMembers([.. _members]);
        }
    }

    private long Count()
    {
        var tally = new KeyTally();
        var scan = new TestScan("", "", countMax: 1000) { Shortcut = tally };
        _cluster[AnyMember()].Submit(scan);
        _cluster.Run(() => scan.HasEnded);
        Assert.Null(scan.Failure);
        return scan.Keys!.Length + (tally.Unlisted?[0].Keys ?? 0);
    }
}
