// The client and the transport each compile this type, and this project sees the internal types of both.
extern alias client;

global using HeldFiles = client::Synod.Storage.Disks.HeldFiles;
