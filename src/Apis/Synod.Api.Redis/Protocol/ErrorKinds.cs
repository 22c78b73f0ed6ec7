using System.Buffers;
using System.Text;

namespace Synod.Api.Redis.Protocol;

/// <summary>Sorts errors by their cause. Only their text is known, because a peer can have made them.</summary>
internal static class ErrorKinds
{
    /// <summary>Longer errors come from scripts.</summary>
    private const int LimitErrorBytesMax = 512;

    /// <summary>The error of each limit has one of these phrases.</summary>
    private static readonly SearchValues<string> LimitPhrases = SearchValues.Create(
        [
            " can have ", " can publish ", " can ask for ", "maximum allowed size", " was stopped", "would be too long",
            "is too large", "more than 1 MiB", "too many keys", "too big ", "bulk length",
        ],
        StringComparison.Ordinal);

    /// <summary>Whether the state of the cluster has caused an error, and not the command.</summary>
    public static bool IsOfServer(ReadOnlySpan<byte> error) =>
        IsOfFullServer(error) || IsOfQuorum(error) || error.StartsWith("LOADING "u8);

    /// <summary>Whether an error says that no quorum has answered. A script can use the code UNKNOWN too.</summary>
    public static bool IsOfQuorum(ReadOnlySpan<byte> error) =>
        error.StartsWith("CLUSTERDOWN "u8) || error.StartsWith("UNKNOWN no answer came in time;"u8);

    /// <summary>The text of an error that a limit has caused; otherwise null.</summary>
    public static string? LimitIn(ReadOnlySpan<byte> error)
    {
        if (error.Length > LimitErrorBytesMax)
        {
            return null;
        }
        var text = Encoding.UTF8.GetString(error).TrimEnd();
        // An error without a code comes from a script, and can have the application's values.
        var hasCode = error.StartsWith("ERR "u8) || error.StartsWith("EXECABORT "u8);
        return IsOfFullServer(error) || (hasCode && text.AsSpan().ContainsAny(LimitPhrases)) ? text : null;
    }

    private static bool IsOfFullServer(ReadOnlySpan<byte> error) =>
        error.StartsWith("TRYAGAIN "u8) || error.StartsWith("MISCONF "u8) || error.StartsWith("OOM "u8);
}
