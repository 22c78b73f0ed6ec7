using System.Text;
using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Registers.Tests.Contents;

public sealed class PatchSearchTests
{
    private static readonly Ballot Base = new(1, new NodeId(1), 1);

    /// <summary>The elements are nearly equal, which misleads a search most.</summary>
    private static readonly string[] Elements = [.. Enumerable.Range(0, 10_000).Select(ElementOf)];

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(128)]
    public void The_length_of_a_patch_follows_the_number_of_edits(int edits)
    {
        var random = new Random(edits);
        var edited = Elements.ToList();
        for (var i = 0; i < edits; i++)
        {
            edited.RemoveAt(random.Next(edited.Count));
            edited.Insert(random.Next(edited.Count), ElementOf(20_000 + i));
        }

        Assert.InRange(LengthOfPatchTo(edited), 1, 150 * edits);
    }

    [Fact]
    public void A_second_copy_of_the_value_costs_nothing() =>
        Assert.InRange(LengthOfPatchTo(["intent", .. Elements, "new", .. Elements]), 1, 50);

    [Fact]
    public void The_removal_of_a_long_part_costs_nothing() => Assert.InRange(LengthOfPatchTo(Elements[6000..]), 1, 50);

    [Fact]
    public void Every_patch_gives_its_value()
    {
        var random = new Random(1);
        var found = 0;
        for (var i = 0; i < 5000; i++)
        {
            var before = random.GetItems("ab"u8, random.Next(200));
            byte[] after = [.. Part(before), .. random.GetItems("abc"u8, random.Next(9)), .. Part(before)];
            found += Verify(before, after) is null ? 0 : 1;
        }
        Assert.InRange(found, 4000, 4999);

        byte[] Part(byte[] bytes) => [.. bytes.Skip(random.Next(bytes.Length)).Take(random.Next(200))];
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 0, 0)]
    [InlineData(-12, 0, 0)]
    [InlineData(0, -1, 1)]
    [InlineData(0, 0, -1)]
    [InlineData(0, 5, 6)]
    [InlineData(0, int.MaxValue, int.MaxValue)]
    [InlineData(0, 0, 10, 0, 0, 10, 0, 0, 10, 0, 0, 10, 0, 0, 1)]
    public void A_malformed_patch_has_no_value(params int[] numbers) =>
        Assert.Null(new Patch(Base, numbers.SelectMany(BitConverter.GetBytes).ToArray()).LengthFrom(baseLength: 10));

    private static string ElementOf(int number) => $"field:{number:d12}{new string('v', 32)}";

    private static int LengthOfPatchTo(IEnumerable<string> edited) =>
        Verify(Encoding.ASCII.GetBytes(string.Concat(Elements)), Encoding.ASCII.GetBytes(string.Concat(edited)))!.Value;

    private static int? Verify(byte[] before, byte[] after)
    {
        if (PatchSearch.Between(Base, before, after) is not { } patch)
        {
            return null;
        }
        var value = new byte[patch.LengthFrom(before.Length)!.Value];
        patch.Apply(before, value);
        Assert.True(after.AsSpan().SequenceEqual(value));
        return patch.Pieces.Length;
    }
}
