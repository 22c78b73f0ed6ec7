namespace Synod.Api.Redis.Protocol;

/// <summary>Limits on what one client can send in one command.</summary>
internal static class RespLimits
{
    /// <summary>The maximum number of arguments of a command, including its name.</summary>
    public const int ArgumentsMax = 65_536;

    /// <summary>The longest argument.</summary>
    public const int ArgumentBytesMax = 4 * 1024 * 1024;

    /// <summary>The longest command, with all its arguments.</summary>
    public const int CommandBytesMax = 8 * 1024 * 1024;

    /// <summary>The longest answer to a command that only reads.</summary>
    public const int AnswerBytesMax = 32 * 1024 * 1024;

    /// <summary>
    /// The longest answer to a command that can change a register. It must not be above the limit of the registers.
    /// </summary>
    public const int OutcomeBytesMax = 1024 * 1024 + 64 * 1024;

    /// <summary>The longest command in the inline form, and the longest line that announces a length.</summary>
    public const int LineBytesMax = 64 * 1024;
}
