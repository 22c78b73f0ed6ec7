using System.Globalization;
using System.Text;
using Synod.Contracts;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Node.Directories;

/// <summary>
/// Recognizes a data directory that was copied. The file has a line with its own <see cref="FileBirth"/>, and one with
/// that of a file of each store. A copy has the old lines in new files. See docs/decisions/0041.
/// </summary>
/// <param name="files">The file system.</param>
/// <param name="root">The data directory.</param>
/// <param name="identity">Its identity. Lines with another one belong to files that were replaced.</param>
/// <param name="stores">For each store, a file that is never replaced, and the identity of its directory.</param>
internal sealed class BirthFile(
    IFileSystem files, string root, DataIdentity identity, IReadOnlyList<(string Path, DataIdentity Identity)> stores)
{
    private const string Name = "birth";

    /// <summary>The operator deletes it to confirm a copy.</summary>
    public string FullName { get; } = Path.Combine(root, Name);

    /// <summary>Takes the present files for the original, as the operator does by deleting the file.</summary>
    public static void Confirm(IFileSystem files, string root)
    {
        files.Delete(Path.Combine(root, Name));
        files.SyncDirectory(root);
    }

    /// <summary>False if the file is missing, so the directory of an earlier release starts as usual.</summary>
    public bool IsCopy()
    {
        var lines = Encoding.UTF8.GetString(files.ReadAll(FullName) ?? []).Split('\n');
        return Births(FullName).Any(now => lines.Any(
            line => line.StartsWith(now.Key, StringComparison.Ordinal) && line != now.Key + now.Birth));
    }

    /// <summary>
    /// Records the present files as the original. It creates a new file at each start, so an older copy is also
    /// recognized when it is written over the existing files.
    /// </summary>
    public void Renew()
    {
        var next = FullName + FileDisk.TemporaryEnding;
        files.Write(next, []);
        var lines = Births(next).Select(static file => $"{file.Key}{file.Birth}\n");
        files.Write(next, [Encoding.UTF8.GetBytes(string.Concat(lines))]);
        files.Move(next, FullName);
        files.SyncDirectory(root);
    }

    /// <summary>Deletes the file if it still shows a copy, because a full disk has kept the old one.</summary>
    public void DeleteIfOutdated()
    {
        if (IsCopy())
        {
            Confirm(files, root);
        }
    }

    private IEnumerable<(string Key, string Birth)> Births(string own) =>
        from file in stores.Select(store => (Name: Path.GetRelativePath(root, store.Path), store.Path, store.Identity))
            .Prepend((Name, Path: own, Identity: identity))
        let birth = files.BirthOf(file.Path)
        where birth is not null
        select ($"{file.Identity} {file.Name} ", birth.Value.ToString(CultureInfo.InvariantCulture));
}
