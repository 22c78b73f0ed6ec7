using System.Text.RegularExpressions;
using Synod.Contracts.Typed;
using Xunit.Abstractions;

namespace Synod.Embedding.Tests.Versions;

/// <summary>
/// Without a conflict, each version reads and changes the rows of the other without a loss. With one, it may also fail.
/// </summary>
public sealed partial class VersionPairTests(ITestOutputHelper output)
{
    private readonly List<string> _violations = [];
    private int _withoutConflict;
    private int _refused;

    private interface IPair
    {
        IReadOnlyList<string> Conflicts { get; }

        /// <exception cref="StateFormatException">A version refuses the row.</exception>
        void Exchange(Random random, Action<string> report);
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

    [Fact]
    public void Random_pairs_of_versions_keep_the_rule() => Run([.. Enumerable.Range(1, 80)]);

    /// <summary>Each single seed has found a defect.</summary>
    [Fact]
    [Trait("Category", "Slow")]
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
            catch (StateFormatException) when (conflicts.Count > 0)
            {
                _refused++;
            }
            catch (StateFormatException e)
            {
                Report($"no conflict, but {e.Message}");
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
        public IReadOnlyList<string> Conflicts => StateShape.Of<Version<TReader>>()
            .ConflictsWith(StateShape.Parse(StateShape.Of<Version<TWriter>>().ToString()));

        public void Exchange(Random random, Action<string> report)
        {
            var writer = new TestState<Version<TWriter>>();
            var reader = writer.StartBeside<Version<TReader>>();
            var row = (TWriter)RandomTypes.ValueOf(typeof(TWriter), random)!;
            var data = RandomTypes.DataOf<Storing>(row).ToList();
            writer.Run(state => state.All["a"] = row);

            foreach (var (path, text) in RandomTypes.DataOf<Showing>(reader.State.All["a"]))
            {
                if (data.Find(each => each.Path == path).Text is { } stored && stored != text)
                {
                    report($"{path} is '{stored}', and is read as '{text}'");
                }
            }
            reader.Run(static state => state.All["a"].Edits++);
            var back = writer.State.All["a"];
            if (back.Edits != 1 || !data.SequenceEqual(RandomTypes.DataOf<Storing>(back)))
            {
                report($"{string.Concat(data)} has become {string.Concat(RandomTypes.DataOf<Storing>(back))}");
            }
        }
    }

    private sealed class Version<T>() : TypedStateMachine(AnyForms.Default)
        where T : Form
    {
        public Table<T> All => Table<T>("rows");
    }
}
