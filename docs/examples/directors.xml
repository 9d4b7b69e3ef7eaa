<!-- Directors: the address of the service on one of them, ldirectord on all.
     cibadmin -M -c -o configuration -x directors.xml -->
<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="opt-stonith" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <resources>
    <primitive id="web-ip" class="ocf" provider="heartbeat" type="IPaddr">
      <instance_attributes id="web-ip-params">
        <nvpair id="web-ip-ip" name="ip" value="192.168.71.205"/>
        <nvpair id="web-ip-mask" name="cidr_netmask" value="24"/>
        <nvpair id="web-ip-nic" name="nic" value="eth0"/>
      </instance_attributes>
      <operations>
        <op id="web-ip-monitor" name="monitor" interval="5s" timeout="5s"/>
      </operations>
    </primitive>
    <clone id="checks">
      <primitive id="ldirectord" class="ocf" provider="quorate" type="ldirectord">
        <operations>
          <op id="ldirectord-start" name="start" interval="0" timeout="45s"/>
          <op id="ldirectord-monitor" name="monitor" interval="20s" timeout="20s"/>
        </operations>
      </primitive>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="web-ip-home" rsc="web-ip" node="n1" score="200"/>
    <!-- The address goes only where the servers are known. -->
    <rsc_colocation id="web-ip-with-checks" rsc="web-ip" with-rsc="checks" score="INFINITY"/>
  </constraints>
</configuration>
