<cib admin_epoch="0" epoch="10" num_updates="1" validate-with="pacemaker-3.9" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="3" uname="node3"/>
    </nodes>
    <resources>
      <primitive id="rsc1" class="ocf" provider="pacemaker" type="Dummy">
        <instance_attributes id="set23" score="3">
          <rule id="rule22" score="INFINITY">
            <expression id="expr21" attribute="#uname" operation="ne" value="node1"/>
          </rule>
          <nvpair id="set23-where" name="where" value="y"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="loc25" rsc="rsc1">
        <rule id="rule26" score="50">
          <expression id="expr24" attribute="zone" operation="eq" value="where" value-source="param"/>
        </rule>
      </rsc_location>
    </constraints>
  </configuration>
  <status/>
</cib>
