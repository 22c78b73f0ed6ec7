using System.Text;
using System.Text.RegularExpressions;
using Synod.Hosting.Load;
using Synod.Hosting.Usage;
using Synod.Hosting.Usage.Space;

namespace Synod.Hosting.Tests.Usage;

public sealed class PartTallyTests
{
    [Theory]
    [InlineData("")]
    [InlineData("a")]
    [InlineData("a/")]
    public void The_largest_parts_and_the_rest_are_those_of_a_plain_grouping(string prefix)
    {
        var random = new Random(1);
        for (var round = 0; round < 100; round++)
        {
            var entries = Enumerable.Range(0, 60)
                .Select(_ => (Name: prefix + random.GetString("ab/:", random.Next(6)), Bytes: random.Next(20)))
                .OrderBy(static entry => entry.Name, StringComparer.Ordinal).ToList();
            var tally = new PartTally(new PartRule(prefix.Length, [.. PartRule.OfKeys]), top: 5);

            entries.ForEach(entry => tally.Add(Encoding.UTF8.GetBytes(entry.Name), Amount.OfEntry(entry.Bytes)));
            var space = tally.End("keys", []);

            var parts = (
                from entry in entries
                let level = Regex.Match(entry.Name[prefix.Length..], "^[/:]*[ab]+[/:]")
                group entry.Bytes by (Name: level.Success ? prefix + level.Value : entry.Name, level.Success) into part
                orderby part.Sum() descending
                select new SpacePart(part.Key.Name, part.Sum(), 0, part.Count(), part.Key.Success)).ToList();
            Assert.Equal(parts[..5], space.Parts);
            Assert.Equal(
                new OtherParts(parts.Count - 5, parts[5..].Sum(p => p.Bytes), 0, parts[5..].Sum(p => p.Count)),
                space.Rest);
        }
    }

    [Fact]
    public void A_long_name_is_cut_into_a_part_that_opens()
    {
        var tally = new PartTally(new PartRule(0, [.. PartRule.OfKeys]), top: 5);

        tally.Add(Encoding.UTF8.GetBytes(new string('k', PartRule.LevelBytesMax)), Amount.OfEntry(1));
        tally.Add(Encoding.UTF8.GetBytes(new string('k', 100_000)), Amount.OfHistory(2));

        Assert.Equal([new(new string('k', PartRule.LevelBytesMax), 3, 2, 1, Opens: true)], tally.End("keys", []).Parts);
    }

    [Fact]
    public void Many_parts_take_no_memory()
    {
        var tally = new PartTally(new PartRule(0, [.. PartRule.OfKeys]), top: 20);
        var name = new byte[6];
        var before = GC.GetAllocatedBytesForCurrentThread();

        for (var number = 100_000; number < 200_000; number++)
        {
            System.Buffers.Text.Utf8Formatter.TryFormat(number, name, out _);
            tally.Add(name, Amount.OfEntry(10));
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.Equal(99_980, tally.End("keys", []).Rest.Parts);
    }

    [Theory]
    [InlineData("jürgen/日本 a\\b", "jürgen/日本 a\\b")]
    [InlineData("\e[2J\n", @"\x1b[2J\x0a")]
    [InlineData("a\u202e", @"a\xe2\x80\xae")]
    [InlineData(@"\x41", @"\x5cx41")]
    public void A_name_cannot_control_a_terminal(string name, string text) => Assert.Equal(text, NameText.Of(name));

    [Fact]
    public void The_text_of_a_name_gives_its_bytes_back()
    {
        var random = new Random(1);
        for (var round = 0; round < 5000; round++)
        {
            var name = random.GetItems<byte>([.. "\\x4a"u8, 0, 0xC3, 0xBC, 0xFF], random.Next(9));
            Assert.Equal(name, NameText.BytesOf(NameText.Of(name)));
        }
    }
}
