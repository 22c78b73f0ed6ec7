using System.Text.RegularExpressions;
using Synod.Contracts.Typed;
using Xunit.Abstractions;

namespace Synod.Embedding.Tests.Versions;

/// <summary>
/// Without a conflict, each version reads and changes the rows of the other without a loss. With one, it may also fail.
/// If the only conflict is a new member of an enum, only a row with that member may fail.
/// A row of the release 0.3.0 keeps its values too, and a shape of that release fits its unchanged type.
/// </summary>
[Trait("Category", "Slow")]
public sealed partial class VersionPairTests(ITestOutputHelper output)
{
    private readonly List<string> _violations = [];
    private int _withoutConflict;
    private int _refused;

    private interface IPair
    {
        IReadOnlyList<string> Conflicts { get; }

        /// <summary>Whether a conflict remains if new members of enums are allowed, or the last row has one.</summary>
        bool MayRefuse { get; }

        /// <summary>
        /// The release 0.3.0 has not recorded omitted values, the order of lists, and the types of keys. So a change
        /// of these converts its rows, as it does in that release.
        /// </summary>
        bool IsUnknownToRelease { get; }

        /// <exception cref="StateFormatException">A version refuses the row.</exception>
        void Exchange(Random random, Action<string> report);

        /// <summary>The writer has used the release 0.3.0.</summary>
        void ExchangeReleased(Random random, Action<string> report);
    }

    [Fact]
    public void Every_pair_of_generated_declarations_keeps_the_rule()
    {
        var types = Array.ConvertAll(RandomTypes.Forms, static form => form.MakeGenericType(typeof(int)));
        foreach (var (writer, reader) in types.SelectMany(_ => types, static (one, other) => (one, other)))
        {
            Judge(writer, reader, seed: 1);
        }
        Conclude(types.Length * types.Length);
    }

    [Theory]
    [InlineData(typeof(RandomTypes.Stage), typeof(RandomTypes.Appended), true)]
    [InlineData(typeof(Dictionary<RandomTypes.Stage, int>), typeof(Dictionary<RandomTypes.Appended, int>), true)]
    [InlineData(typeof(RandomTypes.Appended), typeof(RandomTypes.Stage), false)]
    [InlineData(typeof(RandomTypes.Stage), typeof(RandomTypes.Inserted), false)]
    [InlineData(typeof(RandomTypes.Named), typeof(RandomTypes.Appended), false)]
    public void Only_an_appended_member_of_an_enum_can_be_allowed(Type earlier, Type later, bool isAllowed)
    {
        var form = RandomTypes.Forms.First(static each => each.IsSubclassOf(typeof(Storing)));
        var (old, next) = (form.MakeGenericType(earlier), form.MakeGenericType(later));
        Judge(old, next, seed: 1);
        Judge(next, old, seed: 1);

        Assert.Empty(_violations);
        Assert.NotEmpty(ShapeOf(next).ConflictsWith(ShapeOf(old)));
        Assert.Equal(isAllowed, ShapeOf(next).ConflictsWith(ShapeOf(old), allowNewEnumMembers: true) is []);

        static StateShape ShapeOf(Type row) =>
            new(((TypedStateMachine)Activator.CreateInstance(typeof(Version<>).MakeGenericType(row))!).Schema.Tables);
    }

    [Fact]
    public void Random_pairs_of_versions_keep_the_rule() => Run([.. Enumerable.Range(1, 80)]);

    /// <summary>Each single seed has found a defect.</summary>
    [Fact]
    public void More_random_pairs_of_versions_keep_the_rule() =>
        Run([.. Enumerable.Range(81, 220), 509, 641, 738, 920, 970, 1160, 1293, 1315]);

    [GeneratedRegex(@"\w+[.+]|`\d")]
    private static partial Regex Namespaces();

    private void Run(int[] seeds)
    {
        foreach (var seed in seeds)
        {
            var (one, other) = RandomTypes.PairOf(new Random(seed));
            Judge(one, other, seed);
            Judge(other, one, seed);
        }
        Conclude(2 * seeds.Length);
    }

    private void Judge(Type writer, Type reader, int seed)
    {
        var pair = (IPair)Activator.CreateInstance(typeof(Pair<,>).MakeGenericType(writer, reader))!;
        var (conflicts, random) = (pair.Conflicts, new Random(seed));
        _withoutConflict += conflicts.Count == 0 ? 1 : 0;
        if (writer == reader && conflicts.Count > 0)
        {
            Report(conflicts[0]);
        }
        for (var row = 0; row < 4; row++)
        {
            try
            {
                pair.Exchange(random, Report);
            }
            catch (StateFormatException) when (conflicts.Count > 0 && pair.MayRefuse)
            {
                _refused++;
            }
            catch (StateFormatException e)
            {
                Report($"no conflict, but {e.Message}");
            }
        }
        for (var row = 0; row < 2 && !(conflicts.Count > 0 && pair.IsUnknownToRelease); row++)
        {
            try
            {
                pair.ExchangeReleased(random, violation => Report($"after 0.3.0, {violation}"));
            }
            catch (StateFormatException) when (conflicts.Count > 0)
            {
                _refused++;
            }
            catch (StateFormatException e)
            {
                Report($"after 0.3.0, no conflict, but {e.Message}");
            }
        }

        void Report(string violation) =>
            _violations.Add($"seed {seed}, {Namespaces().Replace($"{writer} to {reader}", "")}: {violation}");
    }

    /// <summary>A check that always reports a conflict would keep the rule too.</summary>
    private void Conclude(int pairs)
    {
        var broken = _violations.DistinctBy(static each => each.Split(':')[0]).ToList();
        output.WriteLine($"{pairs} pairs: {_withoutConflict} without a conflict, {broken.Count} break the rule");
        Assert.True(broken.Count == 0, string.Join('\n', broken.Take(25)));
        Assert.InRange(_withoutConflict, pairs / 4, pairs);
        Assert.NotEqual(0, _refused);
    }

    private sealed class Pair<TWriter, TReader> : IPair
        where TWriter : Form
        where TReader : Form
    {
        private bool _hasNewMember;

        public bool MayRefuse => _hasNewMember
            || StateShape.Of<Version<TReader>>().CertainConflictsWith(StateShape.Of<Version<TWriter>>()).Count > 0;

        public IReadOnlyList<string> Conflicts => StateShape.Of<Version<TReader>>()
            .ConflictsWith(StateShape.Parse(StateShape.Of<Version<TWriter>>().ToString()));

        public bool IsUnknownToRelease => (
            from old in new Version<TWriter>().Schema.Tables[0].Values
            join next in new Version<TReader>().Schema.Tables[0].Values on old.Path equals next.Path
            where old.OmitsOtherZeroThan(next) || (old.IsOmitted && next.Absent == Absence.Initial)
                || (old.Detail != next.Detail && (next.Detail == "sorted set" || old.Detail == "keys of String"))
            select old).Any();

        public void Exchange(Random random, Action<string> report)
        {
            var writer = new TestState<Version<TWriter>>();
            var reader = writer.StartBeside<Version<TReader>>();
            var row = (TWriter)RandomTypes.ValueOf(typeof(TWriter), random)!;
            var data = RandomTypes.DataOf<Storing>(row).ToList();
            _hasNewMember = data.Exists(static each => each.Text == nameof(RandomTypes.Appended.Refunded));
            writer.Run(state => state.All["a"] = row);

            foreach (var (path, text) in RandomTypes.DataOf<Showing>(reader.State.All["a"]))
            {
                if (data.Find(each => each.Path == path).Text is { } stored && stored != text)
                {
                    report($"{path} is '{stored}', and is read as '{text}'");
                }
            }
            reader.Run(static state => state.All["a"].Edits++);
            Compare(data, writer.State.All["a"], report);
        }

        public void ExchangeReleased(Random random, Action<string> report)
        {
            var saved = new StateShape([SharedRows.ReleasedShapeOf<Version<TWriter>>()]);
            if (StateShape.Of<Version<TWriter>>().ConflictsWith(saved) is [var conflict, ..])
            {
                report(conflict);
            }
            var row = (TWriter)RandomTypes.ValueOf(typeof(TWriter), random)!;
            var source = new SharedRows();
            source.Run<Version<TWriter>>(state => state.All["a"] = row);
            var rows = new SharedRows();
            rows.PutReleasedShapeOf<Version<TWriter>>();
            rows.Put("a", source.JsonOf("a").ToJsonString());
            rows.Start<Version<TReader>>();

            rows.Run<Version<TReader>>(static state => state.All["a"].Edits = 2);
            rows.Run<Version<TReader>>(static state => state.All["a"].Edits--);
            Compare([.. RandomTypes.DataOf<Storing>(row)], rows.View<Version<TWriter>>().All["a"], report);
        }

        private static void Compare(List<(string Path, string Text)> data, TWriter back, Action<string> report)
        {
            if (back.Edits != 1 || !data.SequenceEqual(RandomTypes.DataOf<Storing>(back)))
            {
                report($"{string.Concat(data)} has become {string.Concat(RandomTypes.DataOf<Storing>(back))}");
            }
        }
    }

    private sealed class Version<T>() : TypedStateMachine(AnyForms.Default)
        where T : Form
    {
        public Table<T> All => Table<T>("bills");
    }
}
