using System.Collections.Concurrent;
using System.Text;
using Synod.Api.Redis.Collections;
using Synod.Api.Redis.Lua;
using Synod.Api.Redis.Lua.Compiler;

namespace Synod.Api.Redis.Scripts;

/// <summary>A script that is ready to run. All threads share the recent ones.</summary>
/// <param name="Source">Its text.</param>
/// <param name="Chunk">Its code.</param>
/// <param name="Hash">Its name for EVALSHA.</param>
/// <param name="IsReadOnly">Whether its first line has the flag <c>no-writes</c>.</param>
internal sealed record CompiledScript(byte[] Source, Chunk Chunk, string Hash, bool IsReadOnly)
{
    /// <summary>Above this size, all compiled scripts are forgotten.</summary>
    private const long KeptBytesMax = 8 << 20;
    private const int EntryBytes = 1024;

    private static readonly ConcurrentDictionary<byte[], CompiledScript> Kept = new(BytesComparer.Instance);
    private static long s_keptBytes;

    /// <summary>Returns the script, or null and the error.</summary>
    /// <param name="source">The text.</param>
    /// <param name="error">The error.</param>
    /// <exception cref="Changes.LimitException">The script is too large.</exception>
    public static CompiledScript? Of(ReadOnlySpan<byte> source, out string? error)
    {
        error = null;
        if (Kept.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(source, out var script))
        {
            return script;
        }
        var text = Encoding.Latin1.GetString(source);
        var end = text.StartsWith("#!", StringComparison.Ordinal) ? text.IndexOf('\n', StringComparison.Ordinal) : 0;
        var flags = new List<string>();
        if ((error = end < 0
            ? "ERR Invalid script shebang" : end > 0 ? ReadShebang(text[..end], flags) : null) is not null)
        {
            return null;
        }
        try
        {
            var chunk = Chunk.Compile(text[end..], "user_script");
            script = new(source.ToArray(), chunk, ScriptCommands.HashOf(source), flags.Contains("no-writes"));
        }
        catch (LuaException wrong)
        {
            error = "ERR Error compiling script (new function): " + wrong.Message;
            return null;
        }
        var bytes = EntryBytes + source.Length + script.Chunk.Bytes;
        if (bytes < KeptBytesMax)
        {
            if (Interlocked.Add(ref s_keptBytes, bytes) > KeptBytesMax)
            {
                Kept.Clear();
                Volatile.Write(ref s_keptBytes, bytes);
            }
            Kept[script.Source] = script;
        }
        return script;
    }

    /// <summary>Reads a line like <c>#!lua flags=no-writes</c>. Returns null, or the error.</summary>
    private static string? ReadShebang(string line, List<string> flags)
    {
        const int LineBytesMax = 1024;
        const string Flags = "flags=";
        var words = line[..Math.Min(line.Length, LineBytesMax)].Split(
            [' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
        if (words[0] != "#!lua" || line.Length > LineBytesMax)
        {
            return "ERR Unexpected engine in script shebang: " + words[0];
        }
        foreach (var word in words[1..])
        {
            if (!word.StartsWith(Flags, StringComparison.Ordinal))
            {
                return "ERR Unknown lua shebang option: " + word;
            }
            flags.AddRange(word == Flags ? [] : word[Flags.Length..].Split(','));
        }
        return flags.Find(static flag =>
            flag is not ("no-writes" or "allow-oom" or "allow-stale" or "no-cluster" or "allow-cross-slot-keys"))
            is { } unknown ? "ERR Unexpected flag in script shebang: " + unknown : null;
    }
}
