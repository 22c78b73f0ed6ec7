namespace Synod.Objects.RocksDb;

/// <summary>
/// RocksDB reports an error that is no damage, such as a full disk. It is no <see cref="IOException"/>, because a node
/// would then blame the snapshot that it installs.
/// </summary>
/// <param name="message">The text of RocksDB's status.</param>
public sealed class RocksDbException(string message) : Exception(message);
