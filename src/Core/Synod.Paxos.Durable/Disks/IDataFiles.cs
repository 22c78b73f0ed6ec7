namespace Synod.Storage.Disks;

/// <summary>The files of a data directory that this process has locked.</summary>
internal interface IDataFiles : IDisposable
{
    /// <summary>The directory's full path.</summary>
    string Path { get; }

    /// <summary>Opens a handle for one actor. It is closed with the directory.</summary>
    IDisk OpenDisk();

    /// <summary>
    /// Opens a file that is written without syncs. A new file is filled with zeros, so that later writes need no space.
    /// </summary>
    /// <param name="name">The name within the directory.</param>
    /// <param name="bytes">The length of the file.</param>
    /// <exception cref="Identity.DirectoryRefusedException">The file cannot be opened or created.</exception>
    IUnsyncedFile OpenUnsynced(string name, int bytes);
}
