using Synod.Contracts.Messages;
using Synod.KeyValue.Snapshots;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Undo;
using Synod.Server.Undo.Files;

namespace Synod.Server.Tests.Undo;

public sealed class UndoRuleTests
{
    [Theory]
    [InlineData("a", null, "Create", "Create")]
    [InlineData("a", "a", "Equal", "Equal")]
    [InlineData("a", "b", "Changed", "Replace")]
    [InlineData(null, "b", "Newer", "Delete")]
    [InlineData("lease", null, "Leased", "Leased")]
    [InlineData("lease", "b", "Leased", "Leased")]
    [InlineData("a", "lease", "Leased", "Leased")]
    [InlineData(null, "lease", "Leased", "Leased")]
    public void Only_a_flag_replaces_or_deletes_and_none_touches_a_lease(
        string? saved, string? present, string byDefault, string withFlags)
    {
        var step = new Step(EntryOf(saved), EntryOf(present));

        Assert.Equal(byDefault, $"{new UndoRules(false, false).Decide(step)}");
        Assert.Equal(withFlags, $"{new UndoRules(true, true).Decide(step)}");
        Assert.NotEqual(Verdict.Delete, new UndoRules(Replaces: true, Deletes: false).Decide(step));
        Assert.NotEqual(Verdict.Replace, new UndoRules(Replaces: false, Deletes: true).Decide(step));

        static Entry? EntryOf(string? text) => text switch
        {
            null => null,
            "lease" => Entry.Skipped([1], Verdict.Leased),
            _ => new Entry([1], [(byte)text[0]], []),
        };
    }

    [Theory]
    [InlineData(1, false, 400)]
    [InlineData(2, true, 2000)]
    [InlineData(3, false, 1 << 20)]
    public void Sorted_entries_equal_a_dictionary_however_many_runs_they_merge(
        int seed, bool isDescending, int runBytes)
    {
        var random = new Random(seed);
        using var sorted = new SortedEntries(isDescending, runBytes);
        SortedDictionary<string, long> expected = new(StringComparer.Ordinal);
        for (var i = 0; i < 900; i++)
        {
            var name = random.GetItems<byte>([0, 1, 255], random.Next(6));
            if (random.Next(4) == 0)
            {
                sorted.Add(Entry.Removal(name));
                expected.Remove(Convert.ToHexString(name));
            }
            else
            {
                sorted.Add(new Entry(name, [], []) { Bytes = i });
                expected[Convert.ToHexString(name)] = i;
            }
        }

        var found = sorted.Read()
            .Select(static entry => KeyValuePair.Create(Convert.ToHexString(entry.Name), entry.Bytes));
        Assert.Equal(isDescending ? [.. expected.Reverse()] : expected.ToList(), found);
    }

    [Fact]
    public void Each_name_of_both_sides_is_paired_once()
    {
        var steps = UndoRules.Pair(EntriesOf(2, 3, 5), EntriesOf(1, 3, 4, 6, 7));

        Assert.Equal(
            ["-1", "2-", "3-3", "-4", "5-", "-6", "-7"],
            steps.Select(static step => $"{step.Saved?.Name[0]}-{step.Present?.Name[0]}"));

        static IEnumerable<Entry> EntriesOf(params byte[] names) =>
            names.Select(static name => new Entry([name], [], []));
    }

    [Fact]
    public void A_lost_value_has_no_content_and_a_cut_slice_passes_on_only_whole_versions()
    {
        var slice = new ByteWriter();
        slice.U8((byte)StoreSlice.Events);
        foreach (var key in "ab"u8)
        {
            slice.U8(0);
            slice.I64(key); // The revision.
            slice.Bytes([key]);
            slice.I64(0);
            slice.U32(StoreCursor.LostMark);
            slice.U64(1);
        }

        for (var length = 2; length <= slice.Length; length++)
        {
            List<SliceVersion> versions = [];
            var isSound = SliceVersions.TryRead(slice.Memory[..length], versions.Add);

            var (whole, rest) = Math.DivRem(length - 1, (slice.Length - 1) / 2);
            Assert.Equal((rest == 0, whole), (isSound, versions.Count));
            Assert.All(versions, static version => Assert.Null(version.Value));
        }
    }

    [Theory]
    [InlineData((byte)StoreSlice.Keys)]
    [InlineData((byte)StoreSlice.Events)]
    public void Random_slices_yield_no_more_than_they_hold(byte kind)
    {
        var random = new Random(kind);
        var versions = 0;
        for (var round = 0; round < 5000; round++)
        {
            // Mostly zeros, because most other lengths end the slice at once.
            byte[] slice = [kind, .. random.GetItems<byte>([.. new byte[12], 1, 2, 255, 255], random.Next(120))];
            var bytes = 0;

            SliceVersions.TryRead(slice, version =>
            {
                versions++;
                bytes += sizeof(long) + version.Key.Length + (version.Value?.Length ?? 0);
                Assert.True(bytes < slice.Length, Convert.ToHexString(slice));
            });
        }
        Assert.InRange(versions, 100, int.MaxValue);
    }

    [Fact]
    public void A_batch_ends_at_its_count_at_its_size_and_at_another_kind()
    {
        int[] sizes = [1, 1, 1, 1, 9, 20, 1, 2, 2];

        var batches = Batches.Of(sizes, 3, 9, static size => size, static (first, next) => first == next);

        Assert.Equal(["1 1 1", "1", "9", "20", "1", "2 2"], batches.Select(static batch => string.Join(' ', batch)));
    }

    [Theory]
    [InlineData("--prefix a", "name either the file")]
    [InlineData("file --rev 3 --prefix a", "name either the file")]
    [InlineData("file", "name the part")]
    [InlineData("file --prefix=", "is empty")]
    [InlineData("file --prefix a --prefix b", "--prefix")]
    [InlineData("file --prefix a --exact b", "either --prefix or --exact")]
    [InlineData("--rev 3 --bucket b", "only etcd keys have revisions")]
    [InlineData("--rev 0 --prefix a", "above 0")]
    [InlineData("file --zookeeper shop", "a path such as /shop")]
    [InlineData("file --rows /table", "STATE/TABLE")]
    public async Task A_mistake_in_the_command_line_is_explained(string words, string advice)
    {
        using var text = new StringWriter();

        Assert.Equal(ExitCode.Usage, await SynodCommandLine.RunAsync(["undo", .. words.Split(' ')], text, text));
        Assert.Contains(advice, $"{text}", StringComparison.Ordinal);
    }
}
