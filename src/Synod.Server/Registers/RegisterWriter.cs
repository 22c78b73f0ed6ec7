using System.Security.Cryptography;
using System.Text;
using MessagePack;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Import.Values;

namespace Synod.Server.Registers;

/// <summary>The whole content of a key.</summary>
/// <param name="Kind">Its type.</param>
/// <param name="Words">See <see cref="DumpedValue.Words"/>.</param>
/// <param name="Expires">The time of expiry in Unix milliseconds, or 0.</param>
internal sealed record RegisterValue(ValueKind Kind, byte[][] Words, long Expires);

/// <summary>
/// Replaces a key of any type in one step, if it is in the expected state. An import and an undo write with it, so
/// neither leaves half a collection, or one without its time to live.
/// </summary>
internal static class RegisterWriter
{
    /// <summary>The states of a key. Any other state is the <see cref="DigestOf"/> its content.</summary>
    public const string Missing = "none";
    public const string Lock = "lock";

    /// <summary>Precedes the digest of a key with a time to live.</summary>
    public const string Expiring = "+";

    /// <summary>Stands for every state.</summary>
    public const string Any = "*";

    /// <summary>With more words, the command for a collection of 1 MiB could exceed the limit of a change.</summary>
    private const int WordsPerCommandMax = 2048;

    private const long DraftMilliseconds = 10 * 60 * 1000;

    /// <summary>The name of a draft begins with so much of its key. It must stay below the limit of 16 KiB.</summary>
    private const int DraftPrefixBytesMax = 15 << 10;

    private const string StateFunction = $$"""
        local function state(key)
          local kind = redis.call('type', key).ok
          local words
          if kind == 'none' then return '{{Missing}}'
          elseif kind == 'string' then words = {redis.call('get', key)}
          elseif kind == 'hash' then words = redis.call('hgetall', key)
          elseif kind == 'list' then words = redis.call('lrange', key, 0, -1)
          elseif kind == 'set' then words = redis.call('smembers', key)
          elseif kind == 'zset' then words = redis.call('zrange', key, 0, -1, 'withscores')
          else return '{{Lock}}' end
          return (redis.call('pttl', key) >= 0 and '{{Expiring}}' or '') .. redis.sha1hex(cmsgpack.pack(kind, words))
        end

        """;

    /// <summary>A value that has expired meanwhile must not delete the present one.</summary>
    private const string ReplaceScript = StateFunction + $$"""
        local expected, expires, command = ARGV[1], tonumber(ARGV[2]), ARGV[3]
        if expected ~= '{{Any}}' and state(KEYS[1]) ~= expected then return 0 end
        if expires > 0 and expires <= redis.call('time')[1] * 1000 then return 0 end
        if command == 'rename' then
          if redis.call('pttl', KEYS[2]) < 0 then return redis.error_reply('ERR the draft of the key was deleted') end
          redis.call('rename', KEYS[2], KEYS[1])
          redis.call('persist', KEYS[1])
        else
          redis.call('del', KEYS[1])
          if command ~= 'del' then redis.call(command, KEYS[1], unpack(ARGV, 4)) end
        end
        if expires > 0 then redis.call('pexpireat', KEYS[1], ARGV[2]) end
        return 1
        """;

    private const string DraftScript = """
        redis.call(ARGV[2], KEYS[1], unpack(ARGV, 3))
        return redis.call('pexpire', KEYS[1], ARGV[1])
        """;

    public static async Task<string> ReadStateAsync(RegisterClient client, int database, byte[] key) =>
        (string)(await client.SendToAsync(database, "EVAL_RO", StateFunction + "return state(KEYS[1])", 1, key)
            .ConfigureAwait(false))!;

    /// <summary>What the script calculates for a key with this content.</summary>
    public static string DigestOf(RegisterValue value)
    {
        var writer = new MessagePackWriter();
        try
        {
            writer.WriteString(value.Kind switch
            {
                ValueKind.Hash => "hash",
                ValueKind.List => "list",
                ValueKind.Set => "set",
                ValueKind.SortedSet => "zset",
                _ => "string",
            });
            writer.WriteArrayHeader(value.Words.Length);
            for (var place = 0; place < value.Words.Length; place++)
            {
                // ZADD takes the score first, but ZRANGE answers the member first.
                writer.WriteString(value.Words[value.Kind == ValueKind.SortedSet ? place ^ 1 : place].AsSpan());
            }
            return Convert.ToHexStringLower(CryptographicOperations.HashData(HashAlgorithmName.SHA1, writer.ToArray()));
        }
        finally
        {
            writer.Dispose();
        }
    }

    /// <returns>False if the key is in another state.</returns>
    public static Task<bool> DeleteAsync(RegisterClient client, int database, byte[] key, string expected) =>
        RunAsync(client, database, [ReplaceScript, 1, key, expected, 0, "del"]);

    /// <returns>False if the key is in another state, or the value has expired.</returns>
    public static async Task<bool> WriteAsync(
        RegisterClient client, int database, byte[] key, RegisterValue value, string expected)
    {
        if (value.Kind == ValueKind.String && expected is Missing or Any)
        {
            object[] condition = expected == Missing ? ["NX"] : [];
            object[] expiry = value.Expires > 0 ? ["PXAT", value.Expires] : [];
            var answer = await client.SendToAsync(database, "SET", [key, value.Words[0], .. condition, .. expiry])
                .ConfigureAwait(false);
            return !answer.IsNull;
        }
        var command = DumpedValue.CreatorOf(value.Kind);
        return await (value.Words.Length <= WordsPerCommandMax
            ? RunAsync(client, database, [ReplaceScript, 1, key, expected, value.Expires, command, .. value.Words])
            : WriteLargeAsync(client, database, key, value, expected)).ConfigureAwait(false);
    }

    /// <summary>The collection grows in a draft beside its key. A killed command leaves a draft that expires.</summary>
    private static async Task<bool> WriteLargeAsync(
        RegisterClient client, int database, byte[] key, RegisterValue value, string expected)
    {
        byte[] draft =
            [.. key.Take(DraftPrefixBytesMax), .. Encoding.ASCII.GetBytes($".synod-draft-{Guid.NewGuid():N}")];
        var command = DumpedValue.CreatorOf(value.Kind);
        foreach (var (place, words) in value.Words.Chunk(WordsPerCommandMax).Index())
        {
            await (place == 0
                ? client.SendToAsync(database, "EVAL", [DraftScript, 1, draft, DraftMilliseconds, command, .. words])
                : client.SendToAsync(database, command, [draft, .. words])).ConfigureAwait(false);
        }
        try
        {
            return await RunAsync(client, database, [ReplaceScript, 2, key, draft, expected, value.Expires, "rename"])
                .ConfigureAwait(false);
        }
        finally
        {
            await client.SendToAsync(database, "DEL", draft).ConfigureAwait(false);
        }
    }

    private static async Task<bool> RunAsync(RegisterClient client, int database, object[] arguments) =>
        (long)await client.SendToAsync(database, "EVAL", arguments).ConfigureAwait(false) == 1;
}
