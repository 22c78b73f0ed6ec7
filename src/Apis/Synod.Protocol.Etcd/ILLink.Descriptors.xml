<!-- Protobuf finds the properties of messages and the names of enums by reflection. -->
<linker>
  <assembly fullname="Synod.Protocol.Etcd" preserve="all" />
</linker>
