using System.Text;

namespace Synod.Fuzz.Tests;

internal static class Mutations
{
    /// <summary>Inputs with one to three changes each. Every run gets the same ones.</summary>
    public static IEnumerable<byte[]> Of(IReadOnlyList<byte[]> seeds, IEnumerable<string> words, int count)
    {
        byte[][] inserted = [[0], [0x7f], [0xff], .. words.Select(Encoding.Latin1.GetBytes)];
        var random = new Random(count);
        for (var i = 0; i < count; i++)
        {
            var input = seeds[i % seeds.Count];
            for (var changes = random.Next(1, 4); changes > 0 && input.Length > 0; changes--)
            {
                var at = random.Next(input.Length);
                var end = Math.Min(input.Length, at + random.Next(1, 9));
                var word = inserted[random.Next(inserted.Length)];
                input = random.Next(6) switch
                {
                    0 => [.. input[..at], (byte)(input[at] ^ (1 << random.Next(8))), .. input[(at + 1)..]],
                    1 => [.. input[..at], .. input[end..]],
                    2 => [.. input[..end], .. input[at..]],
                    3 => [.. input[..at], .. word, .. input[at..]],
                    4 => [.. input[..at], .. word, .. input[Math.Min(input.Length, at + word.Length)..]],
                    _ => [.. input[..at], input[random.Next(input.Length)], .. input[(at + 1)..]],
                };
            }
            yield return input;
        }
    }
}
