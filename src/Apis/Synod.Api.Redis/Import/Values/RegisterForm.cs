using System.Buffers;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Collections;
using Synod.Api.Redis.Protocol;
using Synod.Registers;

namespace Synod.Api.Redis.Import.Values;

/// <summary>
/// Puts a value into a register, to check its size or to run a rare command. Commands run at the time 0, so the
/// register's time to live is the absolute time of expiry.
/// </summary>
internal static class RegisterForm
{
    private const int ShownErrorMax = 100;
    private const string LargeCollection = "a collection of more than 1 MiB";

    /// <summary>Why a register cannot hold the value, or null.</summary>
    public static string? ProblemOf(DumpedValue value) => Load(value, out _);

    /// <summary>Returns the value after a command; null if the key is gone.</summary>
    public static DumpedValue? Run(DumpedValue value, string command, byte[][] arguments)
    {
        if (Load(value, out var register) is { } problem)
        {
            return new UnknownValue(problem);
        }
        if (Execute(register, command, arguments) is { } error)
        {
            return new UnknownValue($"{command.ToUpperInvariant()} fails with {error}");
        }
        var expires = register.TimeToLive?.Ticks / TimeSpan.TicksPerMillisecond;
        return register.Exists ? DumpedValue.Of(register.Kind, WordsOf(register), expires) : null;
    }

    /// <summary>The <see cref="DumpedValue.Words"/> of a register with a string or a collection.</summary>
    public static IEnumerable<byte[]> WordsOf(in RegisterView state) =>
        WordsOf(new RegisterEdit(state, now: 0) { IsLong = true });

    private static string? Load(DumpedValue value, out RegisterEdit register)
    {
        register = new RegisterEdit(default(RegisterView), now: 0);
        if (value is UnknownValue || value.IsEmpty)
        {
            return (value as UnknownValue)?.Problem;
        }
        var bytes = value.Words.Sum(static word => (long)word.Length);
        if (value is DumpedString && bytes > DumpedString.BytesMax)
        {
            return "a string of more than 1 MiB";
        }
        if (bytes > RespLimits.CommandBytesMax
            || Execute(register, DumpedValue.CreatorOf(value.Kind), value.Words) is not null)
        {
            return LargeCollection;
        }
        if (value.Expires is { } expires)
        {
            register.Expire(expires);
        }
        return null;
    }

    /// <summary>Returns the error of the command, or null.</summary>
    private static string? Execute(RegisterEdit register, string command, IEnumerable<byte[]> arguments)
    {
        var answer = new ArrayBufferWriter<byte>();
        var words = Command.Of(2, 0, [Encoding.ASCII.GetBytes(command), "key"u8.ToArray(), .. arguments]);
        try
        {
            RedisChanges.Execute(register, words.Arguments, new ReplyWriter(answer));
        }
        catch (LimitException limit)
        {
            return limit.Message;
        }
        return answer.WrittenSpan is [(byte)'-', .. var error, _, _]
            ? Encoding.UTF8.GetString(error[..Math.Min(error.Length, ShownErrorMax)]) : null;
    }

    private static IEnumerable<byte[]> WordsOf(RegisterEdit register) => register.Kind == ValueKind.String
        ? [register.Value.ToArray()]
        : Enumerable.Range(0, Collection.Of(register).Count).SelectMany(place => WordsAt(register.Decoded!, place));

    private static byte[][] WordsAt(Collection collection, int place) => collection switch
    {
        SortedSet set => [Encoding.ASCII.GetBytes(Numbers.TextOf(set.ScoreAt(place))), set.NameAt(place).ToArray()],
        { Kind: ValueKind.Hash } => [collection.NameAt(place).ToArray(), collection.ValueAt(place).ToArray()],
        _ => [collection.NameAt(place).ToArray()],
    };
}
