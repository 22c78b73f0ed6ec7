namespace Synod.Server.CommandLine;

/// <summary>An error that the user can correct. Its lines are printed without a stack trace.</summary>
internal sealed class UserErrorException : Exception
{
    /// <summary>An error in the command line.</summary>
    public UserErrorException(IReadOnlyList<string> lines)
        : this(lines, SynodCommandLine.ExitCodeUsage)
    {
    }

    /// <summary>An error with one line.</summary>
    public UserErrorException(string line, int exitCode)
        : this([line], exitCode)
    {
    }

    private UserErrorException(IReadOnlyList<string> lines, int exitCode)
        : base(string.Join('\n', lines))
    {
        Lines = lines;
        ExitCode = exitCode;
    }

    public IReadOnlyList<string> Lines { get; }

    public int ExitCode { get; }

    /// <summary>Whether another endpoint or a later attempt may succeed.</summary>
    public bool IsTemporary { get; init; }
}
