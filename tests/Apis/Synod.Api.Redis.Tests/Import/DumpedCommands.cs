using System.Text;
using Synod.Api.Redis.Import;
using Synod.Api.Redis.Import.Values;

namespace Synod.Api.Redis.Tests.Import;

internal static class DumpedCommands
{
    private const int WordsPerCommandMax = 2048;

    /// <summary>The commands that create a key if it does not exist, each with its name and arguments.</summary>
    public static IEnumerable<IReadOnlyList<byte[]>> Of(DumpedKey dumped)
    {
        var (_, key, value) = dumped;
        var name = Encoding.ASCII.GetBytes(DumpedValue.CreatorOf(value.Kind).ToUpperInvariant());
        var expires = value.Expires is { } time ? RdbInput.TextOf(time) : null;
        if (value is DumpedString)
        {
            byte[][] options = expires is null ? [] : ["PXAT"u8.ToArray(), expires];
            yield return [name, key, .. value.Words, .. options];
            yield break;
        }
        foreach (var part in value.Words.Chunk(WordsPerCommandMax))
        {
            yield return [name, key, .. part];
        }
        if (expires is not null)
        {
            yield return ["PEXPIREAT"u8.ToArray(), key, expires];
        }
    }
}
