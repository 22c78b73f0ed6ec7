namespace Synod.Objects.FileStorage;

/// <summary>A file is damaged, or has another format.</summary>
internal sealed class FileStorageException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="message">What is wrong, and at which byte.</param>
    public FileStorageException(string message)
        : base(message)
    {
    }
}
