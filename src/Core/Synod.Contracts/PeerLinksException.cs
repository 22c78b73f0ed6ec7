namespace Synod.Contracts;

/// <summary>A transport cannot open its links. The message is one line with the remedy.</summary>
internal abstract class PeerLinksException(string message, Exception? cause = null) : Exception(message, cause);
