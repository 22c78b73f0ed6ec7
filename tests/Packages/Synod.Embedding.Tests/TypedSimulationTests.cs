using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Simulation.Worlds;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Commands;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;
using Synod.TypedState.Tables;
using Synod.TypedState.Versions;
using Model = System.Collections.Immutable.ImmutableSortedDictionary<string, Synod.Embedding.Tests.Ticket>;

namespace Synod.Embedding.Tests;

/// <summary>
/// Two versions of an application on simulated nodes with faults. Each transaction also writes a row with its number.
/// Those rows give the order in which a plain dictionary must give the same answers and changes.
/// </summary>
public sealed class TypedSimulationTests
{
    /// <summary>Its name is reserved, because an admission refuses a table that no property declares.</summary>
    private const string Journal = "$journal";

    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly string[] Voters = ["0", "1", "2"];

    private readonly (OldTheatre Old, Theatre New) _versions = (new(), new());
    private readonly List<List<(Operation Operation, Attempt Attempt)>> _sent = [];
    private readonly List<(ulong Revision, Operation Query, object? Answer)> _reads = [];
    private readonly List<Watch> _watches = [];

    [Fact]
    [Trait("Category", "Slow")]
    public void Indexes_ranges_expiry_and_subscriptions_agree_with_a_plain_model() => Assert.Empty(Run(1));

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void They_agree_with_other_seeds(ulong seed) => Assert.Empty(Run(seed));

    [Fact]
    [Trait("Category", "Long")]
    public void The_model_finds_replicas_that_check_no_ranges() =>
        Assert.NotEmpty(Run(1, static transaction => transaction.Spans.Clear()));

    [Fact]
    [Trait("Category", "Long")]
    public void The_public_simulation_builds_the_indexes_of_a_state()
    {
        var run = StateMachineSimulation.Run(1, n => Act.On<Theatre>(s => s.Tickets[$"{n}"] = new("", "x", n % 5)));
        Assert.Empty(run.Violations);
        Assert.All(run.States, static state => Assert.Equal(5, state.BySeat.Find("x").Count));
    }

    private static string Text(IEnumerable<KeyValuePair<string, Ticket>> rows) => string.Join(' ', rows);

    private static Operation QueryOf(Random random)
    {
        var (prefix, holder, price) = ($"{random.Next(4)}/", $"h{random.Next(4)}", random.Next(20));
        return random.Next(3) switch
        {
            0 => Operation.Query(s => s.Tickets.WithPrefix(prefix), m => m.Where(row => row.Key[..2] == prefix)),
            1 => Operation.Query(s => s.ByHolder.Find(holder), m => m.Where(row => row.Value.Holder == holder)),
            _ => Operation.Query(
                s => s.ByPrice.Range(price, price + 6),
                m => m.Where(r => r.Value.Price >= price && r.Value.Price < price + 6).OrderBy(r => r.Value.Price)),
        };
    }

    private static Operation CommandOf(Random random, bool isOld, DateTimeOffset now)
    {
        var key = $"{random.Next(4)}/{random.Next(6)}";
        var ticket = new Ticket(
            $"h{random.Next(4)}", "show", random.Next(4) == 0 ? null : random.Next(30), null, random.Next(20),
            random.Next(3) == 0 ? now.AddSeconds(random.Next(3)) : null);
        return (isOld, random.Next(4)) switch
        {
            (true, _) => new(
                s => (((OldTheatre)s).Tickets[key] = new(ticket.Holder, ticket.Show, ticket.Seat)) is null,
                m => Put(m, (m.GetValueOrDefault(key) ?? new("", "show")) with
                {
                    Holder = ticket.Holder,
                    Seat = ticket.Seat,
                })),
            (_, 0) => new(s => ((Theatre)s).Tickets.Remove(key), m => (m.Remove(key), m.ContainsKey(key))),
            (_, 1) => new(s => (((Theatre)s).Tickets[key] = ticket) is null, m => Put(m, ticket)),
            _ => QueryOf(random),
        };

        (Model, object) Put(Model model, Ticket next) =>
            next.Seat is not null && model.Any(row => row.Key != key && row.Value.Seat == next.Seat)
                ? (model, typeof(UniqueIndexException))
                : (model.SetItem(key, next), false);
    }

    private List<string> Run(ulong seed, Action<Transaction>? bug = null)
    {
        var run = StateMachineSimulation.Run(
            seed, static () => new UntypedState(), (random, replica) => Next(new((int)random), replica, bug),
            TransactionOutcome.IsCommitted);
        List<string> wrong = [.. run.Violations];
        List<List<Model>> steps = [[Model.Empty.WithComparers(StringComparer.Ordinal)]]; // By revision and command.
        var journal = ((ContractState)run.States[0]).Rows.Of(Journal).Between(null, null);
        foreach (var (number, _) in journal.OrderBy(static entry => entry.Row.Stamp))
        {
            steps.Add([steps[^1][^1]]);
            foreach (var (operation, attempt) in _sent[int.Parse(number, null)])
            {
                var (model, answer) = operation.Expect(steps[^1][^1]);
                steps[^1].Add(model);
                Compare($"revision {steps.Count - 1}", answer, attempt.Error?.GetType() ?? attempt.Answer);
            }
        }
        _reads.ForEach(read => Compare("a read", read.Query.Expect(steps[(int)read.Revision][^1]).Answer, read.Answer));
        _watches.ForEach(watch => Compare("a watch", watch.ExpectedIn(steps), string.Join('\n', watch.Seen)));
        Assert.True(steps.Count > 100 && _reads.Count > 100 && _watches.Sum(static watch => watch.Seen.Count) > 100);
        return wrong;

        void Compare(string what, object? expected, object? actual) =>
            wrong.AddRange(Equals(expected, actual) ? [] : [$"{what} has {actual} for {expected}"]);
    }

    private byte[] Next(Random random, IStateMachine machine, Action<Transaction>? bug)
    {
        var (replica, schema) = ((ContractState)machine, _versions.New.Schema);
        var (rows, now) = (replica.Rows, Start.AddMilliseconds(20 * _sent.Count));
        if (!Admission.IsRecorded(schema.Tables, rows))
        {
            return Admit(rows);
        }
        var missing = schema.Indexes.Where(index => !index.ExistsIn(rows)).ToList();
        var unique = missing.Find(static index => index.Definition.Kind == IndexKind.Unique);
        var builds = unique ?? (random.Next(4) == 0 ? missing.FirstOrDefault() : null);
        var isOld = builds is null && (missing.Count > 0 || random.Next(4) == 0);
        var builder = new TransactionBuilder(isOld ? _versions.Old : _versions.New, rows, 1, 0);
        _sent.Add([]);
        if (builds is not null)
        {
            builder.TryAdd(Upkeep.Build(builds), out _);
        }
        else if (!isOld && random.Next(6) == 0)
        {
            Expire(builder, random.Next(Voters.Length), now);
        }
        for (var count = builds is null ? random.Next(1, 4) : 0; count > 0; count--)
        {
            var operation = CommandOf(random, isOld, now);
            var command = new StoredCommand<ContractState>(_versions.New.Json, new Act(operation.Run), null);
            builder.TryAdd(command, out var attempt);
            _sent[^1].Add((operation, attempt));
        }
        if (missing.Count == 0)
        {
            Observe(random, replica);
        }
        bug?.Invoke(builder.Transaction);
        return WithNumber(builder.Transaction);
    }

    /// <summary>The first member starts the old version, and then the second one the new version.</summary>
    private byte[] Admit(Rows rows)
    {
        var isOld = !Admission.IsRecorded(_versions.Old.Schema.Tables, rows);
        var builder = new TransactionBuilder(isOld ? _versions.Old : _versions.New, rows, 1, 0);
        var members = new UpkeepMembers(Voters[isOld ? 0 : 1], Voters, Voters, static _ => false);
        var registration = new Registration(members, long.MaxValue);
        builder.TryAdd(registration.Step, out _);
        Assert.Null(registration.Refusal);
        _sent.Add([]);
        return WithNumber(builder.Transaction);
    }

    private byte[] WithNumber(Transaction transaction)
    {
        transaction.Writes.Add((new(Journal, $"{_sent.Count - 1}"), ShapeJson.RowOfNumber(0)));
        return transaction.ToBytes();
    }

    /// <summary>The clock of the first voter is an hour ahead.</summary>
    private void Expire(TransactionBuilder builder, int voter, DateTimeOffset now)
    {
        var members = new UpkeepMembers(Voters[voter], Voters, Voters, static _ => false);
        builder.TryAdd(Upkeep.ReportTime(members, voter == 0 ? now.AddHours(1) : now), out _);
        var index = _versions.New.Schema.IndexOf("tickets", IndexKind.Expiry, ["Until"]);
        builder.TryAdd(Upkeep.Expire(index, members), out _);
        foreach (var ((_, key), _) in builder.Transaction.Writes.Where(static write => write.Key.Table == "tickets"))
        {
            _sent[^1].Add((new(null!, m => (m.Remove(key), m.GetValueOrDefault(key)?.Until < now)), new(true, null)));
        }
    }

    private void Observe(Random random, ContractState replica)
    {
        var (rows, query) = (replica.Rows, QueryOf(random));
        var view = (Theatre)_versions.New.ViewOf(rows);
        _reads.Add((rows.Revision, query, query.Run(view)));
        if (_watches.Count(watch => watch.Log == replica.ChangeLog && !watch.Subscription.HasGap) < 4)
        {
            _watches.Add(new(query, replica.ChangeLog, rows.Revision, new(
                view.Json, query.Range!(view), replica.ChangeLog.Follow(rows.Revision))));
        }
        foreach (var watch in _watches.Where(watch => watch.Log == replica.ChangeLog))
        {
            while (watch.Subscription.Next(rows) is { } changes)
            {
                watch.Seen.AddRange(changes.Where(static change => change.Old != change.New));
            }
            watch.UpTo = watch.Subscription.HasGap ? watch.UpTo : rows.Revision;
        }
    }

    private sealed record Operation(
        Func<ContractState, object?> Run, Func<Model, (Model Model, object Answer)> Expect)
    {
        public Func<Theatre, RowRange<Ticket>>? Range { get; private init; }

        public Func<Model, IEnumerable<KeyValuePair<string, Ticket>>>? Filter { get; private init; }

        public static Operation Query(
            Func<Theatre, RowRange<Ticket>> range, Func<Model, IEnumerable<KeyValuePair<string, Ticket>>> filter) =>
            new(state => Text(range((Theatre)state)), model => (model, Text(filter(model))))
            {
                Range = range,
                Filter = filter,
            };
    }

    private sealed record Watch(Operation Query, ChangeLog Log, ulong From, Subscription<Ticket> Subscription)
    {
        public List<RowChange<Ticket>> Seen { get; } = [];

        /// <summary>It has all changes up to here. Before a gap it can have got some more.</summary>
        public ulong UpTo { get; set; }

        public string ExpectedIn(List<List<Model>> steps)
        {
            List<RowChange<Ticket>> all = [];
            var (before, certain) = (new Dictionary<string, Ticket>(), 0);
            for (var revision = (int)From; revision < steps.Count; revision++)
            {
                foreach (var model in revision == (int)From ? steps[revision][^1..] : steps[revision])
                {
                    var after = Query.Filter!(model).ToDictionary();
                    all.AddRange(
                        from key in after.Keys.Union(before.Keys)
                        let pair = (Old: before.GetValueOrDefault(key), New: after.GetValueOrDefault(key))
                        where pair.Old != pair.New
                        let kind = pair.Old is null ? RowChangeKind.Added
                            : pair.New is null ? RowChangeKind.Removed
                            : RowChangeKind.Changed
                        select new RowChange<Ticket>(kind, key, pair.Old, pair.New));
                    before = after;
                }
                certain = revision <= (int)UpTo ? all.Count : certain;
            }
            return string.Join('\n', all.Take(Subscription.HasGap ? Math.Max(certain, Seen.Count) : certain));
        }
    }
}
