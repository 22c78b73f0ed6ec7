using System.Buffers.Binary;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Disks;

namespace Synod.Engine.Log;

/// <summary>
/// Stores the last statements of leaders about which slots are chosen. So a process that was killed shows the same
/// state after its restart, even without its peers. The journal contains this information only from its next record on.
/// </summary>
/// <remarks>
/// The statement "all slots up to n are chosen, with the decrees accepted under ballot b" stays true forever. So an
/// outdated entry, or one that a power failure restored, does no harm. It proves nothing about slots whose accepted
/// decree is not in the journal (CHECKLIST 28). Each ballot has its own entry, because a later leader's statement says
/// nothing about decrees that were accepted under an earlier ballot.
/// </remarks>
internal sealed class ChosenFile
{
    /// <summary>The name of the file in the data directory.</summary>
    public const string Name = "chosen";

    /// <summary>The length of the file.</summary>
    public const int Bytes = EntryBytes * Entries;

    private const int EntryBytes = 32;
    private const int Entries = 16;
    private const int ChecksumAt = 24;

    private readonly IUnsyncedFile? _file;
    private readonly uint _salt;
    private readonly byte[] _entry = new byte[EntryBytes];
    private int _place;
    private Chosen _last;

    /// <summary>Opens the file and reads its entries.</summary>
    /// <param name="file">The file; null to store nothing.</param>
    /// <param name="identity">The identity of the data directory. Entries of another directory are ignored.</param>
    public ChosenFile(IUnsyncedFile? file, DataIdentity identity)
    {
        _file = file;
        Span<byte> bits = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128LittleEndian(bits, identity.Bits);
        _salt = Crc32C.Of(bits);
        Statements = file is null ? [] : ReadAll(file);
    }

    /// <summary>The statements that were found at the start.</summary>
    public IReadOnlyList<Chosen> Statements { get; }

    /// <summary>Why the last write failed, or null.</summary>
    public string? Trouble { get; private set; }

    /// <summary>
    /// Stores a statement. Call it before clients see anything that the statement proves to be chosen.
    /// </summary>
    public void Write(in Chosen statement)
    {
        if (_file is null || (statement.Ballot == _last.Ballot && statement.UpTo <= _last.UpTo))
        {
            return;
        }
        _place = statement.Ballot == _last.Ballot ? _place : (_place + 1) % Entries;
        _last = statement;
        BinaryPrimitives.WriteUInt64LittleEndian(_entry, statement.UpTo.Number);
        BinaryPrimitives.WriteUInt64LittleEndian(_entry.AsSpan(8), statement.Ballot.Round);
        BinaryPrimitives.WriteUInt32LittleEndian(_entry.AsSpan(16), statement.Ballot.Node.Number);
        BinaryPrimitives.WriteUInt32LittleEndian(_entry.AsSpan(20), statement.Ballot.Incarnation);
        BinaryPrimitives.WriteUInt32LittleEndian(
            _entry.AsSpan(ChecksumAt), Crc32C.Of(_entry.AsSpan(0, ChecksumAt), _salt));
        Trouble = _file.Write(_place * EntryBytes, _entry);
    }

    private List<Chosen> ReadAll(IUnsyncedFile file)
    {
        var bytes = new byte[Bytes];
        var read = file.Read(bytes);
        var found = new List<Chosen>();
        for (var place = 0; (place + 1) * EntryBytes <= read; place++)
        {
            var entry = bytes.AsSpan(place * EntryBytes, EntryBytes);
            if (BinaryPrimitives.ReadUInt32LittleEndian(entry[ChecksumAt..]) != Crc32C.Of(entry[..ChecksumAt], _salt))
            {
                continue; // It was never written, or a power failure damaged it.
            }
            var ballot = new Ballot(
                BinaryPrimitives.ReadUInt64LittleEndian(entry[8..]),
                new NodeId(BinaryPrimitives.ReadUInt32LittleEndian(entry[16..])),
                BinaryPrimitives.ReadUInt32LittleEndian(entry[20..]));
            var statement = new Chosen(ballot, new Slot(BinaryPrimitives.ReadUInt64LittleEndian(entry)));
            found.Add(statement);
            if (ballot >= _last.Ballot)
            {
                (_last, _place) = (statement, place); // The next write replaces the oldest entry.
            }
        }
        return found;
    }
}
