using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Collections;
using Synod.Api.Redis.Lua;
using Synod.Api.Redis.Lua.Compiler;
using Synod.Api.Redis.Transactions;

namespace Synod.Api.Redis.Protocol;

/// <summary>
/// The errors whose code does not show their cause, each with its <see cref="ErrorKind"/>. Every mistake of a client
/// has the code ERR too, and a script can return any code.
/// </summary>
internal static class KnownErrors
{
    // The declarations below fill this list, so it must come first.
    private static readonly List<(byte[] Text, ErrorKind Kind)> s_declared = [];

    public static readonly string LongString = Limit("ERR string exceeds maximum allowed size (1 MiB)");

    public static readonly string LongAnswer = Limit("ERR the answer would be too long; nothing was changed");

    public static readonly string LargeRegister = Limit(
        "ERR the key, the value or the answer exceeds the maximum allowed size (keys 16 KiB, values 1 MiB, "
        + "an answer 32 MiB, all values of a transaction 33 MiB); the command was not executed");

    public static readonly string LargeCollection =
        Limit($"ERR a hash, set, sorted set or list of Synod can have {Collection.BytesMax} bytes");

    public static readonly string ManyRepeated =
        Limit($"ERR value is out of range: a negative count can ask for {CollectionCommands.RepeatedMax} elements");

    public static readonly string ManyKeys = Limit("ERR too many keys match; use SCAN");

    public static readonly string LongChannel =
        Limit("ERR a channel can have 16 KiB, and a pattern 1 KiB; the command was not executed");

    public static readonly string LongMessage =
        Limit("ERR a channel can have 16 KiB, and a message 1 MiB; the command was not executed");

    public static readonly string ManyAskedChannels =
        Limit("ERR the names have more than 1 MiB; ask for fewer channels");

    public static readonly string ManyMatchingChannels =
        Limit("ERR the names have more than 1 MiB, or take too long to compare; use a narrower pattern");

    public static readonly string ManyPublications =
        Limit($"ERR a transaction or script can publish {RegisterEdit.PublicationsMax} messages with 1 MiB together");

    public static readonly string ManyCommands =
        Limit($"ERR a transaction can have {Transaction.CommandsMax} commands");

    public static readonly string LongCommands =
        Limit($"ERR the commands of a transaction can have {Transaction.BytesMax} bytes together");

    public static readonly string LongScriptTexts =
        Limit($"ERR a transaction with the texts of its scripts can have {RespLimits.CommandBytesMax} bytes");

    public static readonly string ManyTokens =
        Limit($"ERR a script can have {Chunk.TokensMax} tokens; pass its data as arguments");

    public static readonly string ScriptMemory =
        Limit($"ERR the script was stopped at {LuaMemory.BytesMax} bytes of memory; nothing was changed");

    public static readonly string DeepScript =
        Limit("ERR the script was stopped, because it is nested too deeply; nothing was changed");

    public static readonly string LongScriptArguments =
        Limit($"ERR the arguments of a command can have {RespLimits.CommandBytesMax} bytes");

    public static readonly string LargeScriptResult =
        Limit("ERR the result of the script is too large or too deep; nothing was changed");

    /// <summary>Only the start of an error. The number of steps follows.</summary>
    public static readonly string StoppedAt = Limit("ERR the command, script or transaction was stopped at ");

    public static readonly string InvalidBulkLength = ParserLimit("invalid bulk length");

    public static readonly string InvalidMultibulkLength = ParserLimit("invalid multibulk length");

    public static readonly string LongBulkCount = ParserLimit("too big bulk count string");

    public static readonly string LongMultibulkCount = ParserLimit("too big mbulk count string");

    public static readonly string LongInlineRequest = ParserLimit("too big inline request");

    public static readonly string NoQuorumInTime =
        NoQuorum("CLUSTERDOWN no quorum of nodes answered in time; the command was not executed");

    public static readonly string UnknownOutcome =
        NoQuorum("UNKNOWN no answer came in time; the command may or may not have been executed");

    public static readonly string NoMajorityForMessages =
        NoQuorum("CLUSTERDOWN messages need a majority of nodes that answer; the command was not executed");

    public static readonly string UncomparedClock =
        NoQuorum("CLUSTERDOWN this node has not compared its clock with a majority yet; the command was not executed");

    public static readonly string NoServingMember =
        NoQuorum("CLUSTERDOWN this node knows no member that serves and has a TCP address");

    /// <summary>The kind of the declared error with which an error begins. A script appends its line to it.</summary>
    public static ErrorKind? KindOf(ReadOnlySpan<byte> error)
    {
        foreach (var (text, kind) in s_declared)
        {
            if (error.StartsWith(text))
            {
                return kind;
            }
        }
        return null;
    }

    private static string Limit(string text) => Declare(ErrorKind.Limit, text);

    private static string NoQuorum(string text) => Declare(ErrorKind.NoQuorum, text);

    /// <summary>Returns only the cause, to which the parser and the connection add the rest.</summary>
    private static string ParserLimit(string cause)
    {
        Limit($"ERR {RespParser.ErrorStart}{cause}");
        return cause;
    }

    private static string Declare(ErrorKind kind, string text)
    {
        s_declared.Add((Encoding.UTF8.GetBytes(text), kind));
        return text;
    }
}
