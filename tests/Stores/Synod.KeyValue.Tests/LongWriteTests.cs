using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.KeyValue.Apply;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Tests;

/// <summary>The checks of a node that refuses long writes. The tests count steps, and read no clock.</summary>
public sealed class LongWriteTests
{
    private const int Keys = 100_001;
    private const int Leased = LeaseAdmission.WeightMax;

    private static readonly Put s_put = new("a");
    private static readonly Get s_all = new("k", "l");
    private static readonly Is s_exist = new("k", ComparisonTarget.Version, ComparisonResult.Greater, End: "l");

    private readonly TestStore _store = new(new OrderedStore { RefusesLongWrites = true });

    [Fact]
    [Checklist("30")]
    public void The_longest_allowed_writes_are_within_the_limit_and_longer_ones_are_refused()
    {
        Fill(Keys, lease: 0);
        Operation[] refused =
        [
            new Delete("k", "l"), new Delete("k", KeyAt(50_001), Prev: true),
            new Txn(new Delete("k", KeyAt(60_000)), new Txn(new Delete(KeyAt(60_000), "l"))),
            new Txn([], [new Delete("k", KeyAt(60_000))], [new Delete("k", KeyAt(60_000))]),
            new Txn([.. Enumerable.Repeat(s_exist, 5)], [s_put], []),
            new Txn(s_put, s_all, new Put("b")), new Txn(new Txn(s_put, s_all), new Delete("b")),
            new Txn(s_put, new Get("k", KeyAt(50_001)) { Target = SortTarget.ModRevision, Limit = 1 }, new Put("b")),
        ];
        Assert.All(refused, write => Assert.Equal(StoreError.WriteTooLong, Check(write)));
        Assert.All(refused, static write => Assert.False(OrderedStore.IsAlwaysShort(write.ToCommand(), out _)));
        _store.Store.RefusesLongWrites = false;
        Assert.All(refused, write => Assert.Equal(StoreError.None, Check(write)));
        _store.Store.RefusesLongWrites = true;

        var isEmpty = s_exist with { Result = ComparisonResult.Equal };
        Assert.Equal(0, StepsOf(new Txn([.. Enumerable.Repeat(isEmpty, 30)], [s_put], [])));
        Assert.Equal(0, StepsOf(new Txn(s_put, s_all with { Limit = 10 }, new Put("b"))));
        AssertNearLimit(new Txn([.. Enumerable.Repeat(s_exist, 4)], [s_put], []));
        AssertNearLimit(new Txn(s_put, new Get("k", KeyAt(95_000)), new Put("b")));
        AssertNearLimit(new Delete("k", KeyAt(100_000)));
        Assert.Equal(3, _store.Store.KeyCount);
    }

    [Fact]
    [Checklist("30")]
    public void A_lease_takes_only_as_many_keys_as_can_end_within_the_limit()
    {
        _store.Run(new Grant(1, 60));
        Fill(Leased, lease: 1);
        Assert.Equal(LeaseAdmission.WeightMax, _store.Store.WeightBoundOfLease(1));
        Assert.Equal(StoreError.LeaseFull, Check(new Put("a", Lease: 1)));
        Assert.Equal(StoreError.None, Check(new Put(KeyAt(0), "again", Lease: 1)));
        _store.Run(new Delete(KeyAt(0)));
        Assert.Equal(StoreError.LeaseFull, Check(new Txn(new Put("a", Lease: 1), new Put("b", Lease: 1))));
        Assert.Equal(StoreError.LeaseFull, Check(new Put(new string('a', 512), Lease: 1)));
        StepsOf(new Put("a", Lease: 1));
        AssertNearLimit(new Revoke(1));
        Assert.Equal(LeaseAdmission.LargeWeight, _store.Store.WeightBoundOfLease(1));
    }

    [Fact]
    public void One_expiry_ends_fewer_leases_if_their_keys_are_long()
    {
        _store.Run(new Lead(1));
        for (var id = 1; id <= 5; id++)
        {
            _store.Run(new Grant(id, 2));
            _store.Run(new Put(KeyAt(id).PadRight(LeaseLimits.ExpiredKeysPerCommandMax * 512 / 4), Lease: id));
        }
        List<long> ended = [];
        _store.Store.LeaseSchedule.Advance(10_000_000);
        _store.Store.LeaseSchedule.TakeDue(ended, []);
        Assert.Equal(4, ended.Count);
    }

    [Fact]
    public void The_weight_of_a_lease_follows_its_keys_through_moves_compaction_a_snapshot_and_a_new_grant()
    {
        var (kept, moved) = (new string('k', 1024), new string('m', 512));
        Operation[] writes =
        [
            new Grant(1, 60), new Grant(2, 60), new Put(kept, Lease: 1), new Put(moved, Lease: 1),
            new Put(kept, "again", Lease: 1), new Put(moved, Lease: 2), new Put("a", Lease: 2), new Put("a"),
            new CompactAt(7),
        ];
        Assert.All(writes, write => Assert.IsNotType<ErrorOutcome>(_store.Run(write)));
        Assert.All(
            [_store.Store, SnapshotTests.Install(_store.Store.OpenCursor(), 1 << 20, static () => { })],
            static store => Assert.Equal((3, 2), (store.WeightOfLease(1), store.WeightOfLease(2))));
        _store.Run(new Revoke(1));
        _store.Run(new Grant(1, 60));
        Assert.Equal(0, _store.Store.WeightOfLease(1));
    }

    [Fact]
    public void A_deletion_does_not_work_on_the_deleted_keys_between_its_own()
    {
        Fill(10_000, lease: 0);
        _store.Run(new Delete("k", "l"));
        for (var i = 0; i < 10_000; i += 20)
        {
            _store.RunUnwatched(new Put(KeyAt(i)).ToCommand());
        }
        Assert.Equal(0, StepsOf(new Delete("k", KeyAt(9_970))));
        Assert.Equal(KeyAt(9_980), _store.Keys());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Long_keys_and_returned_values_count()
    {
        for (var i = 0; i < 60; i++)
        {
            _store.Run(new Put(KeyAt(i) + new string('x', 500_000), new string('v', 100_000)));
        }
        Assert.Equal(StoreError.None, Check(new Delete("k", "l")));
        Assert.Equal(StoreError.WriteTooLong, Check(new Delete("k", "l", Prev: true)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_write_returns_at_most_32_megabytes_of_a_range()
    {
        for (var i = 0; i < 33; i++)
        {
            _store.Run(new Put(KeyAt(i), new string('v', 1_000_000)));
        }
        Assert.Equal(StoreError.None, Check(new Delete("k", KeyAt(31), Prev: true)));
        Assert.Equal(StoreError.WriteTooLong, Check(new Delete("k", "l", Prev: true)));
        Assert.Equal(StoreError.WriteTooLong, Check(new Txn(s_put, s_all, new Put("b"))));
    }

    [Fact]
    public void Ordinary_writes_need_no_look_into_the_store()
    {
        var isNew = new Is("a", ComparisonTarget.CreateRevision, ComparisonResult.Equal);
        Operation[] writes =
        [
            s_put, new Put("a", Lease: 1), new Delete("a"), new Revoke(1), new CompactAt(1),
            new Txn([isNew], [s_all, new Put("a", Lease: 1), s_all], [new Delete("a"), s_all]),
        ];
        Assert.All(writes, static write => Assert.True(OrderedStore.IsAlwaysShort(write.ToCommand(), out _)));
    }

    [Fact]
    public void Open_writes_count_against_their_lease_until_they_end()
    {
        var (leases, write) = (new LeaseAdmission(), new Ended());
        var first = Admit(lease: 1, weight: 1);
        var second = Admit(lease: 1, weight: 1);
        Assert.Null(Admit(lease: 1, weight: 1));
        Assert.NotNull(Admit(lease: 1, weight: 0));
        Assert.NotNull(Admit(lease: 2, weight: 2));
        first!.Fail(Failure.TimedOut);
        second!.Applied(new PutOutcome(1, null), _store.Store);
        Assert.Equal(2, write.Count);
        second.Fail(Failure.AnswerFailed); // The node does this if the answer throws.
        Assert.NotNull(Admit(lease: 1, weight: 2));
        Assert.Null(Admit(lease: 1, weight: 1));

        CommandRequest? Admit(long lease, int weight) =>
            leases.TryAdmit(write, new() { [lease] = weight }, static _ => Leased - 2);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void The_checks_of_rights_are_bounded_and_a_refusal_reveals_no_keys()
    {
        const int Leases = 14;
        for (var id = 1; id <= Leases; id++)
        {
            _store.Run(new Grant(id, 60));
            Fill(Leased - 1, id, first: id * Leased);
        }
        var grant = new KeyGrant(AccessMode.ReadWrite, "k"u8.ToArray(), "l"u8.ToArray());
        AccessChange[] changes =
        [
            new(AccessAction.AddUser) { User = AccessState.Root }, new(AccessAction.AddRole) { Role = "k" },
            new(AccessAction.GrantRole) { User = AccessState.Root, Role = AccessState.Root },
            new(AccessAction.GrantKeys) { Role = "k", Grant = grant },
            new(AccessAction.AddUser) { User = "owner" }, new(AccessAction.GrantRole) { User = "owner", Role = "k" },
            new(AccessAction.AddUser) { User = "stranger" }, new(AccessAction.Enable),
        ];
        Array.ForEach(changes, change => _store.Run(change.ToCommand()));
        Assert.Equal(StoreError.WriteTooLong, CheckAs("owner", new Delete("k", "l")));
        Assert.Equal(StoreError.NotAllowed, CheckAs("stranger", new Delete("k", "l")));
        Assert.Equal(StoreError.None, CheckAs("owner", PutsOn(6)));
        Assert.Equal(StoreError.WriteTooLong, CheckAs("owner", PutsOn(7)));
        Assert.Equal(StoreError.None, CheckAs(AccessState.Root, PutsOn(7)));

        var before = _store.Store.Steps;
        Assert.Empty(LeasesOf("stranger")!);
        Assert.InRange(_store.Store.Steps - before, Leases, 10 * Leases);
        Assert.Null(LeasesOf("owner"));
        Assert.Equal(Leases, LeasesOf(AccessState.Root)!.Length);
        _store.Store.RefusesLongWrites = false;
        Assert.Equal(Leases, LeasesOf("owner")!.Length);

        static Txn PutsOn(int leases) =>
            new([.. Enumerable.Range(1, leases).Select(id => new Put($"k{id}", Lease: id))]);

        long[]? LeasesOf(string user) => _store.Store.LeaseIdsFor(_store.Store.Access.RightsOf(new Caller(user)));

        StoreError CheckAs(string user, Operation write) =>
            _store.Store.CheckWork(CommandWriter.WithCaller(write.ToCommand(), new Caller(user)).Span, out _);
    }

    private static string KeyAt(int number) => $"k{number:d7}";

    private void Fill(int keys, long lease, int first = 0)
    {
        for (var i = first; i < first + keys; i++)
        {
            _store.RunUnwatched(new Put(KeyAt(i), "v", lease).ToCommand());
        }
    }

    private StoreError Check(Operation write) => _store.Store.CheckWork(write.ToCommand(), out _);

    /// <summary>The metric must count such a write too.</summary>
    private void AssertNearLimit(Operation write)
    {
        var pauses = ((IPausingStateMachine)_store.Store).Pauses;
        var before = pauses.LongCommands;
        Assert.InRange(StepsOf(write), StoreWork.StepsMax / 2, StoreWork.StepsMax * 11 / 10);
        Assert.Equal(before + 1, pauses.LongCommands);
    }

    /// <summary>Runs an allowed write, and returns the steps that the command itself has counted.</summary>
    private long StepsOf(Operation write)
    {
        const int StepsBetween = 200_000;
        var (pauses, count) = (((IPausingStateMachine)_store.Store).Pauses, 0L);
        Assert.Equal(StoreError.None, Check(write));
        pauses.Begin(() => count++, StepsBetween);
        Assert.IsNotType<ErrorOutcome>(_store.Run(write));
        pauses.End();
        return count * StepsBetween;
    }

    private sealed class Ended() : CommandRequest(default)
    {
        public int Count { get; private set; }

        public override void Applied(Outcome outcome, IStateMachine state) => Count++;

        public override void Fail(Failure failure) => Count++;
    }
}
