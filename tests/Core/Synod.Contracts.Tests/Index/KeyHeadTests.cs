using Synod.Contracts.Index;

namespace Synod.Contracts.Tests.Index;

public class KeyHeadTests
{
    [Theory]
    [InlineData(0UL, 1UL, ulong.MaxValue)]
    [InlineData(1UL, 1UL << 63, ulong.MaxValue - 1)]
    public void Equal_heads_are_found_at_every_position_and_for_every_count(ulong low, ulong middle, ulong high)
    {
        const int RunMax = 25;
        for (var runs = 0; runs < RunMax * RunMax * RunMax; runs++)
        {
            ulong[] heads =
            [
                .. Enumerable.Repeat(low, runs % RunMax),
                .. Enumerable.Repeat(middle, runs / RunMax % RunMax),
                .. Enumerable.Repeat(high, runs / RunMax / RunMax),
            ];
            foreach (var head in (ulong[])[0, middle, middle + 1, ulong.MaxValue])
            {
                Assert.Equal(
                    (heads.Count(other => other < head), heads.Count(other => other <= head)),
                    KeyHead.FindEqual(heads, head));
            }
        }
    }
}
