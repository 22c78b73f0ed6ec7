using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Tests;

public class VersionTableTests
{
    private const long Largest = uint.MaxValue;

    [Theory]
    [InlineData(7, 0, 0, 0, 40)]
    [InlineData(long.MaxValue, 0, 0, 0, 40)]
    [InlineData(long.MaxValue, long.MaxValue, 1, 0, 40)]
    [InlineData(Largest + 2, 2, Largest, 0, 40)]
    [InlineData(Largest + 3, 2, 2, 0, 72)]
    [InlineData(7, 2, Largest + 1, 0, 72)]
    [InlineData(7, 8, 1, 0, 72)]
    [InlineData(7, 2, 3, -5, 72)]
    public void Only_a_lease_or_a_large_number_needs_an_extension(
        long modRevision, long createRevision, long version, long lease, int bytes)
    {
        var table = new VersionTable();
        var numbers = new VersionNumbers(modRevision, createRevision, version, lease);
        var number = table.Add(in numbers);
        Assert.Equal(numbers, table.NumbersOf(in table[number]));
        Assert.Equal(version == 0, table[number].IsDeleted);
        Assert.Equal(bytes, table.UsedBytes);
        table.Free(number);
        Assert.Equal(0, table.UsedBytes);
    }

    [Fact]
    public void Freed_records_and_extensions_are_used_again_without_their_old_content()
    {
        var table = new VersionTable();
        var allocated = new HashSet<long>();
        for (var round = 0; round < 3; round++)
        {
            var added = Enumerable.Range(1, 3000).Select(i => new VersionNumbers(i, 1, i, i % 3 == round ? 0 : i))
                .ToDictionary(numbers => table.Add(in numbers));
            allocated.Add(table.AllocatedBytes);
            foreach (var (number, numbers) in added)
            {
                Assert.Equal(numbers, table.NumbersOf(in table[number]));
                Assert.False(table.IsAttached(number));
                if (numbers.Lease != 0)
                {
                    table.AttachmentOf(number) = 1;
                }
                table.Free(number);
            }
        }
        Assert.Single(allocated);
    }
}
