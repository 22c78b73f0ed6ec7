namespace Synod.RowAccess;

/// <summary>A request for rows is refused as a whole, and has changed nothing.</summary>
internal sealed class RowRequestException(int status, string message) : Exception(message)
{
    /// <summary>The status of HTTP.</summary>
    public int Status => status;
}
