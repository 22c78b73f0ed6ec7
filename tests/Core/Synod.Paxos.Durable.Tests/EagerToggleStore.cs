using Synod.Storage.Disks;
using Synod.Storage.Durable;

namespace Synod.Paxos.Durable.Tests;

/// <summary>
/// A store with a planted bug (P5), as in a known implementation. It overwrites two files alternately, and switches to
/// the other file before the write has succeeded.
/// </summary>
internal sealed class EagerToggleStore
{
    private const int FileBytes = 4096;
    private static readonly string[] Names = ["a", "b"];

    private readonly IDisk _disk;
    private ulong _serial;

    public EagerToggleStore(IDisk disk)
    {
        _disk = disk;
        foreach (var name in Names)
        {
            if (!disk.List().Contains(name))
            {
                Do(DiskOperation.CreateZeroFilled, name, default, FileBytes);
            }
            var bytes = new byte[FileBytes];
            disk.Read(name, 0, bytes);
            var length = (int)Math.Min(BitConverter.ToUInt64(bytes, 16), FileBytes - StateRecord.HeaderBytes);
            var verdict = StateRecord.Read(
                bytes.AsMemory(0, StateRecord.HeaderBytes + length), out var serial, out var state);
            if (verdict == StateVerdict.Intact && serial > _serial)
            {
                (_serial, State) = (serial, state.ToArray());
            }
        }
    }

    public byte[]? State { get; private set; }

    /// <returns>Whether the save succeeded.</returns>
    public bool Save(byte[] state)
    {
        _serial++; // The bug: this is too early.
        return Do(DiskOperation.WriteAndSync, Names[_serial % 2], StateRecord.Write(_serial, state), 0);
    }

    private bool Do(DiskOperation operation, string name, ReadOnlyMemory<byte> bytes, long length)
    {
        _disk.Submit(new DiskRequest(1, operation, name, 0, bytes, length));
        return _disk.TryTakeCompletion(out var completion) && completion.Error is null;
    }
}
